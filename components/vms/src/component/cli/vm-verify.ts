import { type AddPlainCommand, integer } from '@mycelium/component/cli'
import { vmName } from '@mycelium/lan'
import type { CommandResult, VM_COMMANDS } from '../commands.ts'
import { VERIFIED_CHECKPOINTS } from '../../schemas/vm-schemas.ts'

/** Adds `mycelium vm verify`. */
export function addVerify(add: AddPlainCommand<typeof VM_COMMANDS>): void {
  const { usual, max } = VERIFIED_CHECKPOINTS
  const help = 'number of checkpoints to compare; each pauses the VM to read all its memory'
  add('vm.verify', {
    description: "Compare a local VM's memory with its standbys, page by page",
    arguments: { name: ['<name>', 'VM name', vmName] },
    options: [['--checkpoints <count>', help, integer(1, max), usual]],
    sentence: describe,
    isFailure: ({ differingPagesMax }) => differingPagesMax > 0,
  })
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
