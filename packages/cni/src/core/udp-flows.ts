/**
 * Finds stale UDP conntrack entries. The kernel translates a flow once and each datagram renews the
 * entry, so a client with a fixed source port would never reach a new pod.
 */
import { gatewayOf } from './address-plan.ts'
import type { Attachment, HostPort } from './attachment.ts'
import { isIn, type Range } from './ipv4.ts'

export interface FlowOwners {
  /** This machine's pod range. */
  readonly ownRange: Range
  readonly attachments: readonly Attachment[]
  /** This machine's addresses, without loopback. */
  readonly addresses: readonly number[]
}

/** Returns the UDP host ports with their pod addresses, in the order that the rules match them. */
export const udpPortsOf = (
  attachments: readonly Attachment[],
): (HostPort & { address: number })[] =>
  attachments
    .toReversed()
    .flatMap(({ address, hostPorts }) =>
      hostPorts.filter(({ protocol }) => protocol === 'udp').map((port) => ({ ...port, address })),
    )

/**
 * Returns the flows to delete.
 * @param flows - lines in the format of shim/conntrack.h
 */
export function staleFlows(flows: readonly string[], owners: FlowOwners): string[] {
  const { ownRange, attachments, addresses } = owners
  const ports = udpPortsOf(attachments)
  const present = new Set([gatewayOf(ownRange), ...attachments.map(({ address }) => address)])
  const isGone = (address: number): boolean => isIn(ownRange, address) && !present.has(address)
  return flows.filter((line) => {
    const [client = 0, , target = 0, port, server = 0, , seenAs] = line.split(' ').map(Number)
    if (isGone(client) || isGone(server)) return true
    const pod = ports.find(
      ({ hostAddress, hostPort }) =>
        hostPort === port &&
        (hostAddress === 0 ? addresses.includes(target) : hostAddress === target),
    )?.address
    if (pod === undefined) return false
    // A datagram that came just before the pod's route was masqueraded into the tunnel.
    return server !== pod || (seenAs !== client && client !== pod)
  })
}
