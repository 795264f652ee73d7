import { isReachable } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { chooseLeaseServers } from '../../core/supervisor/lease-servers.ts'
import { NodeVersions } from '../../core/supervisor/node-versions.ts'
import { isElastic, leastGrant } from '../../core/memory/vm-memory.ts'
import type { VmDefinition } from '../definition.ts'
import type { Surroundings } from '../../host-protocol/host-wire.ts'
import { mayLogBlocks } from '../placement/new-formats.ts'
import type { VmManagerDeps } from '../context.ts'
import type { KnownNodes } from '../placement/known-nodes.ts'

/** Finds what host processes must know about the other nodes. */
export class SurroundingsSurvey {
  readonly #deps: VmManagerDeps
  readonly #nodes: KnownNodes
  readonly #versions = new NodeVersions()
  #knownVoters: readonly NodeId[] = []

  constructor(deps: VmManagerDeps, nodes: KnownNodes) {
    this.#deps = deps
    this.#nodes = nodes
  }

  /** Collects what the surroundings of all VMs have in common, which is the costly part. */
  take(): (definition: VmDefinition) => Surroundings {
    const { links, mesh, membership, directory } = this.#deps
    const { authorities = [] } = membership.status().network ?? {}
    const voters = this.#nodes.voters
    if (voters.length > 0) this.#knownVoters = voters
    const keepers = chooseLeaseServers({
      known: this.#knownVoters,
      announced: mesh?.voters() ?? [],
      authorities: this.#nodes.authorities,
    })
    const common = {
      ...links.hosts,
      members: [...links.standings],
      keepers: [...keepers],
      mayLogBlocks: mayLogBlocks(this.#deps),
    }
    const rendezvous = [...(links.rendezvous ?? [])]
    const isConnected = (node: NodeId) => node !== membership.node && isReachable(this.#deps, node)
    return ({ hosts, gateways, maxDelayMs, ...vm }) => ({
      ...common,
      rendezvous,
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
  }
}
