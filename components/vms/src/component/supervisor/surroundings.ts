import { isReachable } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { chooseLeaseServers } from '../../core/supervisor/lease-servers.ts'
import { NodeVersions } from '../../core/supervisor/node-versions.ts'
import { isElastic, leastGrant } from '../../core/memory/vm-memory.ts'
import type { VmDefinition } from '../definition.ts'
import type { Surroundings } from '../../host-protocol/host-wire.ts'
import type { NewFormats } from '../placement/new-formats.ts'
import type { VmManagerDeps } from '../context.ts'
import type { KnownNodes } from '../placement/known-nodes.ts'

interface Parts {
  readonly nodes: KnownNodes
  readonly formats: Pick<NewFormats, 'mayLogBlocks'>
}

/** Finds what host processes must know about the other nodes. */
export class SurroundingsSurvey {
  readonly #deps: VmManagerDeps
  readonly #parts: Parts
  readonly #versions = new NodeVersions()
  #knownVoters: readonly NodeId[] = []

  constructor(deps: VmManagerDeps, parts: Parts) {
    this.#deps = deps
    this.#parts = parts
  }

  /** Returns each VM with its surroundings. What they share is costly, and is collected once. */
  collect(vms: readonly VmDefinition[]): [VmDefinition, Surroundings][] {
    if (vms.length === 0) return []
    const { nodes, formats } = this.#parts
    const { links, mesh, membership, directory } = this.#deps
    const { authorities = [] } = membership.status().network ?? {}
    const voters = nodes.voters
    if (voters.length > 0) this.#knownVoters = voters
    const keepers = chooseLeaseServers({
      known: this.#knownVoters,
      announced: mesh?.voters() ?? [],
      authorities: nodes.authorities,
    })
    const common = {
      ...links.hosts,
      members: [...links.standings],
      keepers: [...keepers],
      mayLogBlocks: formats.mayLogBlocks,
      rendezvous: [...(links.rendezvous ?? [])],
    }
    const isConnected = (node: NodeId) => node !== membership.node && isReachable(this.#deps, node)
    const forVm = ({ hosts, gateways, maxDelayMs, ...vm }: VmDefinition): Surroundings => ({
      ...common,
      hasQueue: true,
      daemonPid: process.pid,
      ...(isElastic(vm) && { bootMebibytes: leastGrant(vm) }),
      volumeBytes: vm.volume?.bytes,
      maxDelayMs,
      portRange: links.portRange,
      peers: hosts.filter((node) => node !== membership.node),
      connected: [...new Set([...hosts, ...gateways, ...keepers])].filter(isConnected),
      gateways: [...gateways],
      areHostsAsked: this.#versions.areNew([...authorities, ...hosts], directory),
    })
    return vms.map((vm) => [vm, forVm(vm)])
  }
}
