import type { AbortOptions } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import type { VmManager } from '../vm-manager.ts'

/** Changes the hosts of a VM, unless another node has done so since `before` was read. */
export async function setHosts(
  { definitions, volumes }: VmManager,
  before: VmDefinition,
  fields: Pick<VmDefinition, 'hosts' | 'renewal'>,
  options: AbortOptions,
): Promise<void> {
  const change = (now: VmDefinition): VmDefinition | undefined =>
    now.id === before.id && now.hosts.join() === before.hosts.join()
      ? { ...now, ...fields }
      : undefined
  await volumes.follow(await definitions.change(before.name, change, options), options)
}
