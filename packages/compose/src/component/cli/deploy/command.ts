import {
  type AddCommand,
  integer,
  internalOf,
  mebibytes,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import { addProjectOptions, type DeployOptions, GENERAL_OPTIONS } from './options.ts'

/** Adds `mycelium deploy`. */
export const addDeploy: AddCommand = (program, act) => {
  const deploy = program
    .command('deploy')
    .description('Deploy a Compose project, VM manifest or WASI module')
    .argument('[path]', 'file or directory; with --plan also an image (default: current directory)')
    .option(
      '-f, --file <file>',
      'deploy this file without confirming its plan; repeat to merge files; - for standard input',
      repeated,
    )
    .addOption(yesOption())
    .option('--profile <name>', 'also run the services of this profile (repeatable)', repeated)
    .option(
      '--env-file <file>',
      'read variables from this file instead of .env (repeatable)',
      repeated,
    )
    .option(
      '--memory <size>',
      'guest or process memory, in MiB or with a unit (2g)',
      mebibytes(64, 1_048_576),
    )
    .option('--cpus <count>', 'number of guest CPUs', integer(1, 255))
  addProjectOptions(deploy)
    .optionsGroup('Git options:')
    .option('--git <url>', 'deploy from this repository, by HTTPS or SSH')
    .option('--ref <name>', "its branch, tag or commit (default: the server's branch)")
    .option('--path <path>', "the project's directory or Compose file in it")
    .option('--follow', 'deploy its later commits too')
    .option('--git-key <file>', 'private deploy key, for SSH')
    .option('--git-token-file <file>', 'access token, for HTTPS')
    .option('--git-host-key <fingerprint>', 'the key that the SSH server must have')
    .optionsGroup('VM manifest and WASI module options:')
    .option('--image <name>', 'boot the VM from this image instead of the one in its manifest')
    .option('--replace', 'change an existing VM to match its manifest, and keep its disk')
    .option('--no-network', 'give the VM no network, only a console')
    .option('--listen <[host:]port>', "a WASI module's address on this node (default: a free port)")
    .optionsGroup(GENERAL_OPTIONS)
    .action(
      act(async (options: DeployOptions, context) =>
        (await import('./action.ts')).runDeploy(deploy.args[0], options, context),
      ),
    )
  internalOf(program)
    .command('read-compose')
    .action(act(async () => (await import('../../sandbox/text-reader.ts')).serveRead()))
  internalOf(program)
    .command('read-repository')
    .action(act(async () => (await import('../../sandbox/git-reader.ts')).serveRepository()))
}
