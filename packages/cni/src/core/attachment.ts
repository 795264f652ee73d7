import { CABLE_PREFIX } from '../constants.ts'

export type Protocol = 'tcp' | 'udp' | 'sctp'

/** As Kubernetes or a runtime names it; none: TCP. */
export const protocolOf = (name = 'tcp'): Protocol | undefined =>
  (['tcp', 'udp', 'sctp'] as const).find((protocol) => protocol === name.toLowerCase())

export const isPort = (port: unknown): port is number =>
  typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 2 ** 16

/** A `hostPort` of a pod. */
export interface HostPort {
  readonly protocol: Protocol
  /** 0: all of this machine. */
  readonly hostAddress: number
  readonly hostPort: number
  readonly podPort: number
}

/** A sandbox that has an address here. */
export interface Attachment {
  /** The runtime's id of it, and the name of its interface. */
  readonly id: string
  readonly address: number
  /** Of its pod; empty if the runtime has not told. */
  readonly namespace: string
  readonly name: string
  readonly hostPorts: readonly HostPort[]
}

/** This machine's end of its veth pair. */
export const cableOf = ({ address }: Attachment): string =>
  CABLE_PREFIX + address.toString(16).padStart(8, '0')
