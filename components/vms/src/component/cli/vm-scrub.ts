import type { AddPlainCommand } from '@mycelium/component/cli'
import { vmName } from '@mycelium/lan'
import type { VM_COMMANDS } from '../commands.ts'
import { describeScrub } from '../../schemas/disk-scrub.ts'

/** Adds `mycelium vm scrub`. */
export function addScrub(add: AddPlainCommand<typeof VM_COMMANDS>): void {
  add('vm.scrub', {
    description: "Compare a VM's disk with those of its standbys, and repair differences",
    arguments: { name: ['<name>', 'VM name', vmName] },
    sentence: ({ name, scrub }) => `the disks of ${name} were compared: ${describeScrub(scrub)}`,
    isFailure: ({ scrub }) => scrub.lostBytes > 0 || scrub.failure !== undefined,
  })
}
