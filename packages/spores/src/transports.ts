import type { MessageTransport } from '@mycelium/interface'

/** A whole transaction, a page of a range or an append of Raft, and what is around it. */
const MESSAGE_BYTES = 2 * 2 ** 20
/** Long polls of many watches wait at one member. */
const PRIMARY_HANDLERS = 1_024

/** What makes transports by name: a fabric of `@mycelium/fabric`. */
export interface TransportSource {
  transport(
    name: string,
    init?: { readonly messageBytesMax?: number; readonly handlersMax?: number },
  ): MessageTransport
}

/** The transports `raft`, `primary` and `primary-leases`, with the bounds that the state needs. */
export function createPrimaryTransports(
  fabric: TransportSource,
): Readonly<Record<'raft' | 'primary' | 'leases', MessageTransport>> {
  const messageBytesMax = MESSAGE_BYTES
  return {
    raft: fabric.transport('raft', { messageBytesMax }),
    primary: fabric.transport('primary', { messageBytesMax, handlersMax: PRIMARY_HANDLERS }),
    leases: fabric.transport('primary-leases'),
  }
}
