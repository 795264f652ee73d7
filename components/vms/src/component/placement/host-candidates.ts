/** Collects the VMs, free memory and latency of the nodes that could host a VM. */
import type { HostAbilities } from '@mycelium/endophyte'
import type { Fabric } from '@mycelium/fabric'
import type { NodeId } from '@mycelium/interface'
import type { NodeRecord } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import { areApart } from '../../core/placement/vm-layout.ts'
import {
  type GuestSize,
  type HostedVm,
  isElastic,
  isGuessed,
  KEPT_MEBIBYTES,
  memoryKept,
  memoryTaken,
} from '../../core/memory/vm-memory.ts'
import type { VmDefinition } from '../definition.ts'
import type { KnownHost } from './fit-hosts.ts'
import { nodeOf } from '../leases/vm-view.ts'

/** The node that holds or last held each VM's lease, by VM name. */
export type Holders = ReadonlyMap<string, NodeId>

/**
 * Reads the lease holders of all VMs in one request. Rejects if the shared state cannot be read.
 */
export async function readHolders({
  listLeases,
}: Pick<PrimaryState, 'listLeases'>): Promise<Holders> {
  const { leases } = await listLeases()
  return new Map(
    leases.flatMap(({ name, holder }) => (holder === undefined ? [] : [[name, nodeOf(holder)]])),
  )
}

/** Returns the VMs, each with the holder of its lease as its active host. */
export function withHolders(vms: readonly (Placed & HostedVm)[], holders: Holders): HostedVm[] {
  return vms.map((vm) => ({ ...vm, active: holders.get(vm.name) }))
}

export interface CandidatesDeps {
  readonly fabric: Pick<Fabric, 'nodeId' | 'roundTripMs'>
  /** Returns a node's own directory record. */
  readonly recordOf: (node: NodeId) => Pick<NodeRecord, 'memoryBytes' | 'cores'> | undefined
}

/** The fields of a VM that anti-affinity depends on. */
type Placed = Pick<VmDefinition, 'name' | 'apartFrom' | 'tuning'>

export interface CandidatesInit {
  /** The VM to place. */
  readonly vm: Placed & Partial<GuestSize>
  /** The reachable nodes that can host VMs, with their advertised capabilities. */
  readonly nodes: readonly (readonly [NodeId, HostAbilities | undefined])[]
  readonly gateways: readonly NodeId[]
  /** All other VMs. */
  readonly vms: readonly (Placed & HostedVm)[]
  readonly holders: Holders
}

/** Returns the candidates for hosting a VM, with the memory that other VMs leave free on each. */
export function hostCandidates(
  { fabric, recordOf }: CandidatesDeps,
  { vm, nodes, gateways, vms, holders }: CandidatesInit,
): readonly KnownHost[] {
  const hosted = withHolders(vms, holders)
  const rivals = vms.filter((other) => areApart(vm, other))
  return nodes.map(([node, abilities]) => {
    const rttMs = node === fabric.nodeId ? 0 : fabric.roundTripMs(node)
    // 0 means that the node has not reported it yet.
    const { memoryBytes = 0, cores = 0 } = recordOf(node) ?? {}
    const kept = isElastic(vm) ? KEPT_MEBIBYTES : memoryKept(node, hosted)
    const freeMebibytes = Math.floor(memoryBytes / 2 ** 20) - kept - memoryTaken(node, hosted)
    return {
      node,
      vms: hosted.filter(({ hosts }) => hosts.includes(node)).length,
      activeVms: hosted.filter(({ hosts, active = hosts[0] }) => active === node).length,
      rivals: rivals.filter(({ hosts }) => hosts.includes(node)).length,
      isGateway: gateways.includes(node),
      cores,
      ...(abilities && { abilities }),
      ...(rttMs !== undefined && { rttMs }),
      ...(memoryBytes > 0 && { freeMebibytes }),
      ...((kept > 0 || isGuessed(vm)) && { keptMebibytes: kept }),
    }
  })
}
