import { NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import {
  hasRoom,
  type HostCandidate,
  roomOn,
  whyLittleRoom,
  whyNotNew,
} from '../../core/placement/plan-vm-hosts.ts'
import { type HostRole, memoryFor } from '../../core/memory/vm-memory.ts'
import type { VmDefinition } from '../definition.ts'

/**
 * Checks that the reachable hosts of a stopped VM have the memory to start it.
 *
 * @returns its hosts, the first of which has room for the guest itself
 * @throws {NotReadyError} one of them lacks the memory
 */
export function checkRoomToBoot(vm: VmDefinition, known: readonly HostCandidate[]): NodeId[] {
  const { name, hosts, survive } = vm
  const serving = known.filter(({ node, isDrained }) => hosts.includes(node) && !isDrained)
  const lacksOf = ([first]: readonly NodeId[]): string[] =>
    serving.flatMap((host) => {
      const role: HostRole = host.node === first ? 'active' : 'backup'
      if (hasRoom(host, vm, role)) return []
      const free = `${roomOn(host)} MiB free${whyLittleRoom(host)}`
      return `${memoryFor(vm, role)} MiB on ${host.node}, which has ${free}`
    })
  // It may have run on another host than the first, which then needed room only for a standby.
  const others = survive ? [] : serving.filter((host) => whyNotNew(host) === undefined)
  const orders = [hosts, ...others.map(({ node }) => [...new Set([node, ...hosts])])]
  const found = orders.find((order) => lacksOf(order).length === 0)
  if (found) return found
  throw new NotReadyError(
    `there is no room to start ${name}: it needs ${lacksOf(hosts).join(', and ')}`,
    {
      fix: 'stop another project, VM or program there. mycelium capacity shows what is reserved',
    },
  )
}
