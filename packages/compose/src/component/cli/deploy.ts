import { type AddCommand, integer } from '@mycelium/component/cli'
import type { DeployOptions } from './deploy-action.ts'
import { addProjectOptions, mebibytes, repeated } from './deploy-options.ts'

/** Adds `mycelium deploy`. */
export const addDeploy: AddCommand = (program, act) => {
  const deploy = program
    .command('deploy')
    .description('Runs a Compose project or the VM of a manifest, or changes what differs.')
    .argument('[path]', 'a file or a folder; with --plan an image too (default: this folder)')
    .option(
      '-f, --file <file>',
      'the same, without asking; more are merged; - is standard input',
      repeated,
    )
    .option('-y, --yes', 'do not ask')
    .option('--profile <name>', 'run its services too; may be repeated', repeated)
    .option('--env-file <file>', 'variables, in place of .env; may be repeated', repeated)
    .option('--memory <size>', 'of the guest, in MiB or as 2g', mebibytes(64, 1_048_576))
    .option('--cpus <count>', 'processors of the guest', integer(1, 255))
  addProjectOptions(deploy)
    .option('--image <name>', 'what a VM boots from, whatever its manifest says')
    .option('--no-network', 'a VM without a network: it is seen by its console alone')
    .action(
      act(async (options: DeployOptions, context) => {
        const { deployPath } = await import('./deploy-action.ts')
        return await deployPath(deploy.args[0], options, context)
      }),
    )
}
