import type { MessageTransport } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'

/** The message limit, which fits a transaction, a range page or a Raft append with its framing. */
const MESSAGE_BYTES = 2 * 2 ** 20
/** The limit of concurrent requests. It is high because many long polls wait at one replica. */
const PRIMARY_HANDLERS = 1_024
/**
 * A lease client sends all its open requests at once to a new leader. If they did not fit into the
 * queue, its link would fail, and it would start again without end.
 */
const LEASE_QUEUE = 8_192

export const PRIMARY_TRANSPORT = 'primary'
export const LEASES_TRANSPORT = 'primary-leases'

/** A factory of named transports, such as a fabric of `@mycelium/fabric`. */
export interface TransportSource {
  transport(
    name: string,
    init?: {
      readonly messageBytesMax?: number
      readonly handlersMax?: number
      readonly queueMax?: number
    },
  ): MessageTransport
}

/**
 * Creates the transports `raft`, `primary` and `primary-leases`, with the limits that the state
 * needs.
 */
export function createPrimaryTransports(
  fabric: TransportSource,
): Readonly<Record<'raft' | 'primary' | 'leases', MessageTransport>> {
  checkType('fabric', fabric, ['transport'])
  const messageBytesMax = MESSAGE_BYTES
  return {
    raft: fabric.transport('raft', { messageBytesMax }),
    primary: fabric.transport(PRIMARY_TRANSPORT, {
      messageBytesMax,
      handlersMax: PRIMARY_HANDLERS,
    }),
    leases: fabric.transport(LEASES_TRANSPORT, { queueMax: LEASE_QUEUE }),
  }
}
