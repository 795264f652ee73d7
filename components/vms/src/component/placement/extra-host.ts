/** The additional standby that a VM has while a move or an upgrade replaces a host. */
import type { AbortOptions } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import type { VmStore } from '../store.ts'

/** Returns the definition as the repair of hosts must see it, which would drop that standby. */
export function withExtraHost(vm: VmDefinition): VmDefinition {
  const hasExtra = vm.renewal?.hasExtraHost || (vm.extraHost && vm.hosts.includes(vm.extraHost))
  return hasExtra ? { ...vm, backups: vm.backups + 1 } : vm
}

/** Gives up a move. The repair of hosts then drops the last standby. */
export async function giveUpExtraHost(
  definitions: Pick<VmStore, 'change'>,
  name: string,
  options: AbortOptions,
): Promise<void> {
  await definitions.change(
    name,
    (now) => now.extraHost && { ...now, extraHost: undefined },
    options,
  )
}
