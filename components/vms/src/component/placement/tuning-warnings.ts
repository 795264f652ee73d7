import { toDo } from '@mycelium/interface/errors'
import type { VmDefinition } from '../definition.ts'
import type { KnownHost } from './fit-hosts.ts'

/** Returns what these hosts of a VM do not give of its tuning, with remedies. */
export function tuningWarnings(
  { tuning }: Pick<VmDefinition, 'tuning'>,
  hosts: readonly KnownHost[],
): string[] {
  if (tuning === undefined) return []
  const named = (isListed: (host: KnownHost) => boolean): string =>
    hosts.flatMap((host) => (isListed(host) ? host.node : [])).join(', ')
  const shared = tuning.isDedicated && named(({ vms }) => vms > 0)
  const near =
    tuning.selection === 'spread' &&
    named((host) => hosts.some((other) => other !== host && other.zone === host.zone))
  const rebalance = 'and run mycelium rebalance'
  return [
    ...hosts.flatMap(({ node, untuned }) => (untuned ? `on ${node} ${untuned}` : [])),
    shared && toDo(`it is not dedicated: other VMs are on ${shared}`, `add machines, ${rebalance}`),
    near &&
      toDo(
        `it is not spread: ${near} are not in different zones`,
        `give machines different values of the setting zone, ${rebalance}`,
      ),
  ].flatMap((line) => line || [])
}
