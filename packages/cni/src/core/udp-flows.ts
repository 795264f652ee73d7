/**
 * Which tracked UDP flows lead to the wrong place. The kernel translates a flow once, and each
 * datagram renews the entry: a client with a fixed source port would never reach a new pod.
 */
import { gatewayOf } from './address-plan.ts'
import type { Attachment, HostPort } from './attachment.ts'
import { isIn, type Range } from './ipv4.ts'

export interface FlowOwners {
  /** Of this machine's pods. */
  readonly ownRange: Range
  readonly attachments: readonly Attachment[]
  /** Of this machine, without loopback. */
  readonly addresses: readonly number[]
}

/** The UDP host ports with their pods, in the order in which the rules try them. */
export const udpPortsOf = (
  attachments: readonly Attachment[],
): (HostPort & { address: number })[] =>
  attachments
    .toReversed()
    .flatMap(({ address, hostPorts }) =>
      hostPorts.filter(({ protocol }) => protocol === 'udp').map((port) => ({ ...port, address })),
    )

/** @param flows - lines as shim/conntrack.h describes them */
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
