import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import {
  type Act,
  addNodeOptions,
  checkArgument,
  integer,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { execute, type CommandResult, VERIFIED_CHECKPOINTS, vmName } from '../commands.ts'

interface VerifyOptions extends NodeOptions {
  readonly checkpoints: number
}

/** Adds `mycelium vm verify`. */
export function addVerify(vm: Command, act: Act): void {
  const { usual, max } = VERIFIED_CHECKPOINTS
  const verify = vm
    .command('verify')
    .description("Compare a local VM's memory with its standbys, page by page")
    .argument('<name>', 'VM name')
    .option(
      '--checkpoints <count>',
      'number of checkpoints to compare; each pauses the VM to read all its memory',
      integer(1, max),
      usual,
    )
  addNodeOptions(verify).action(
    act(async ({ checkpoints, ...options }: VerifyOptions, context) => {
      const input = { name: checkArgument(verify.args[0] ?? '', vmName), checkpoints }
      const { signal } = context
      const found = await execute('vm.verify', input, { paths: pathsOf(options), signal })
      context.result('mycelium.vm.verify/1', found, () => [describe(found)])
      return found.differingPagesMax === 0 ? EXIT_OK : EXIT_FAILED
    }),
  )
}

function describe(found: CommandResult<'vm.verify'>): string {
  const { name, tier, checkpoints, differingPagesMax } = found
  const compared = `${checkpoints} checkpoint${checkpoints === 1 ? '' : 's'}, tier ${tier}`
  if (differingPagesMax === 0) return `${name}: every page is equal on its standbys (${compared})`
  return (
    `${name}: pages that differ on its standbys: ${differingPagesMax} (${compared}). ` +
    'A takeover would damage the guest. Stop and start the VM, and report this.'
  )
}
