import { VETH_PREFIX } from '../constants.ts'

export type Protocol = 'tcp' | 'udp' | 'sctp'

/** Parses a protocol name from Kubernetes or a container runtime. The default is TCP. */
export const protocolOf = (name = 'tcp'): Protocol | undefined =>
  (['tcp', 'udp', 'sctp'] as const).find((protocol) => protocol === name.toLowerCase())

export const isPort = (port: unknown): port is number =>
  typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 2 ** 16

/** A `hostPort` of a pod. */
export interface HostPort {
  readonly protocol: Protocol
  /** The host address to listen on, or 0 for all addresses of this machine. */
  readonly hostAddress: number
  readonly hostPort: number
  readonly podPort: number
}

/** A pod sandbox that has an address on this machine. */
export interface Attachment {
  /** The runtime's container id and the interface name, joined by a slash. */
  readonly id: string
  readonly address: number
  /** The pod's namespace and name, which are empty if the runtime did not pass them. */
  readonly namespace: string
  readonly name: string
  readonly hostPorts: readonly HostPort[]
}

/** Returns the name of the host end of a sandbox's veth pair. */
export const vethOf = ({ address }: Attachment): string =>
  VETH_PREFIX + address.toString(16).padStart(8, '0')
