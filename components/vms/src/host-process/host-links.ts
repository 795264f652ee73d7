/** Creates the channels of a host process to other machines. */
import { nodeIdOf, publicKeyIn } from '@mycelium/identity'
import type { Clock, NodeId, Random } from '@mycelium/interface'
import { ConnectionFailures, portsToTry } from '@mycelium/interface/net'
import { createNodeChannels, type NodeChannels, type NodeChannelsInit } from '@mycelium/rhizomorph'
import { HOST_TIMES, IDLE_GRACE_MS, PEER_TIMES } from '../host-protocol/channel-times.ts'
import type { HostSetup, Surroundings } from '../host-protocol/host-wire.ts'
import { linksOf } from './guest-role.ts'
import type { RelayedTransport } from './relayed-transport.ts'
import type { StateReporter } from './state-reporter.ts'

export interface HostLinksDeps {
  readonly clock: Clock
  readonly random: Random
  readonly credentials: NodeChannelsInit['credentials']
  readonly transports: Readonly<Record<'node' | 'vm', RelayedTransport>>
  readonly reporter: Pick<StateReporter, 'cannotConnect'>
  /** Takes ownership of all that is created. */
  readonly parts: AsyncDisposableStack
  /** Returns what the daemon has last said of the network. */
  readonly surroundings: () => Surroundings
}

/** Returns the channels to other daemons, and those to other hosts, which must be started. */
export function createHostLinks(
  { clock, random, credentials, transports, reporter, parts, surroundings }: HostLinksDeps,
  { tuning, survive }: Pick<HostSetup, 'tuning' | 'survive'>,
): Readonly<Record<'far' | 'hosts', NodeChannels>> {
  const mayLink = (node: NodeId): boolean =>
    (surroundings().members.find((member) => member.node === node)?.until ?? 0) > clock.unixMs()
  const trust = { nodeOf: nodeIdOf, keyOf: publicKeyIn, mayLink }
  const reachable = () => surroundings().reachable
  const rendezvous = () => surroundings().rendezvous ?? []
  const init = { credentials, reachable, rendezvous, ...HOST_TIMES }
  const changed = (): void => reporter.cannotConnect([...toDaemons.lasting, ...toHosts.lasting])
  const toDaemons: ConnectionFailures = parts.use(new ConnectionFailures({ clock, changed }))
  const toHosts: ConnectionFailures = parts.use(new ConnectionFailures({ clock, changed }))
  const far = createNodeChannels(
    { clock, random, trust, transport: transports.node, failures: toDaemons },
    { ...init, listen: { hosts: [], port: 0 } }, // outbound only, so never started
  )
  const times = { ...PEER_TIMES, ...(survive === undefined && { graceMs: IDLE_GRACE_MS }) }
  const { listen, portRange } = surroundings()
  const [port = 0, ...fallbackPorts] = portsToTry(portRange)
  const hosts = createNodeChannels(
    { clock, random, trust, transport: transports.vm, failures: toHosts },
    { ...init, ...linksOf(tuning), ...times, listen: { hosts: listen, port }, fallbackPorts },
  )
  return { far: parts.use(far), hosts: parts.use(hosts) }
}
