import type { HostAbilities } from '@mycelium/endophyte'
import type { Fabric } from '@mycelium/fabric'
import type { NodeId } from '@mycelium/interface'
import type { NodeRecord } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import { memoryTaken } from '../core/vm-memory.ts'
import type { VmDefinition } from './definition.ts'
import type { KnownHost } from './fit-hosts.ts'
import { nodeOf } from './vm-view.ts'

/** By VM: the node whose host has its lease, or had it last. */
export type Holders = ReadonlyMap<string, NodeId>

/** Of all VMs, in one go. Rejects as a read of the shared state. */
export async function readHolders({
  listLeases,
}: Pick<PrimaryState, 'listLeases'>): Promise<Holders> {
  const { leases } = await listLeases()
  return new Map(
    leases.flatMap(({ name, holder }) => (holder === undefined ? [] : [[name, nodeOf(holder)]])),
  )
}

export interface CandidatesDeps {
  readonly fabric: Pick<Fabric, 'nodeId' | 'roundTripMs'>
  /** What a node says of itself. */
  readonly recordOf: (node: NodeId) => Pick<NodeRecord, 'memoryBytes' | 'cores'> | undefined
}

/** What of a VM decides who shares a machine with it. */
type Placed = Pick<VmDefinition, 'name' | 'apartFrom'>

export interface CandidatesInit {
  /** The one in question. */
  readonly vm: Placed
  /** They can host VMs, and are reached; with what they tell of that. */
  readonly nodes: readonly (readonly [NodeId, HostAbilities | undefined])[]
  readonly gateways: readonly NodeId[]
  /** That are there beside it. */
  readonly vms: readonly (Placed & Pick<VmDefinition, 'hosts' | 'memoryMebibytes' | 'survive'>)[]
  readonly holders: Holders
}

/** Who may host one more VM, with what the others leave them. */
export function hostCandidates(
  { fabric, recordOf }: CandidatesDeps,
  { vm, nodes, gateways, vms, holders }: CandidatesInit,
): readonly KnownHost[] {
  const hosted = vms.map(({ name, hosts, memoryMebibytes, survive }) => {
    const active = holders.get(name)
    return { hosts, memoryMebibytes, survive, ...(active !== undefined && { active }) }
  })
  const rivals = vms.filter((other) => areApart(vm, other))
  return nodes.map(([node, abilities]) => {
    const rttMs = node === fabric.nodeId ? 0 : fabric.roundTripMs(node)
    // 0: it has not told yet.
    const { memoryBytes = 0, cores = 0 } = recordOf(node) ?? {}
    const freeMebibytes = Math.floor(memoryBytes / 2 ** 20) - memoryTaken(node, hosted)
    return {
      node,
      vms: hosted.filter(({ hosts }) => hosts.includes(node)).length,
      rivals: rivals.filter(({ hosts }) => hosts.includes(node)).length,
      isGateway: gateways.includes(node),
      cores,
      ...(abilities && { abilities }),
      ...(rttMs !== undefined && { rttMs }),
      ...(memoryBytes > 0 && { freeMebibytes }),
    }
  })
}

/** It is enough that one of them says so. */
function areApart(one: Placed, other: Placed): boolean {
  return one.apartFrom.includes(other.name) || other.apartFrom.includes(one.name)
}
