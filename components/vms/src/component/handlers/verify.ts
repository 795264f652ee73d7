import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { definitionOf } from '../store.ts'
import type { VmManager } from '../vm-manager.ts'

/** Handles `vm.verify`: the VM's host process here compares its memory with its standbys. */
export async function vmVerify(
  vms: VmManager,
  { name, checkpoints }: CommandInput<'vm.verify'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.verify'>> {
  const { survive } = await definitionOf(vms, name)
  if (survive !== undefined) {
    throw new UsageError(`the memory of ${name} is not replicated: it has --survive ${survive}`)
  }
  const { active } = await vms.leases.view(name)
  if (active === undefined) throw new NotReadyError(`${name} does not run`)
  const host = vms.hosts.get(name)
  if (host?.state.role !== 'active') {
    throw new ConflictError(`${name} runs on ${active}: give the command on that node`)
  }
  // Host processes of released versions name no tier, and would not understand the request.
  const { tier } = host.state
  if (tier === undefined) {
    throw new NotReadyError(`${name} is starting, or its host process is of an older version`, {
      fix: `try again, or give it a new host process: mycelium vm migrate ${name}`,
    })
  }
  try {
    return { name, tier, ...(await host.verify(checkpoints, options)) }
  } catch (cause) {
    options.signal?.throwIfAborted()
    throw new NotReadyError(`${name} was not verified: ${(cause as Error).message}`, {
      fix: `see mycelium vm show ${name}`,
    })
  }
}
