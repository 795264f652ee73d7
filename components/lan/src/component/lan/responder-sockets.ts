/**
 * One mDNS socket on each link for all its responders. With a socket for each, every announcement
 * would be received once per address.
 */
import { createSocket, type RemoteInfo } from 'node:dgram'
import type { Logger } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { isHostOf, parseIpv4Interface } from '../../core/ipv4.ts'
import { type Query, readQuery } from '../../core/mdns.ts'
import { hostOf } from '../../core/networked-vm.ts'

export const MDNS_GROUP = { address: '224.0.0.251', port: 5_353 } as const
/** RFC 6762, section 11. */
const HOPS = 255

export type Peer = Pick<RemoteInfo, 'address' | 'port'>
type Listener = (query: Query, from: Peer) => void

/** A socket that coexists with other responders on this machine. */
export class ResponderSocket {
  readonly #socket = createSocket({ type: 'udp4', reuseAddr: true })
  readonly #listeners = new Set<Listener>()
  isReady = false
  isClosed = false
  /** A message that says why it does not work, if it does not. */
  problem: string | undefined

  /** @param own - this machine's address on the LAN, such as `192.168.1.20/24` */
  constructor(logger: Logger, own: string) {
    const socket = this.#socket
    const network = parseIpv4Interface(own)
    const fail = (error: unknown): void => {
      this.problem = `its mDNS names do not resolve: ${(error as NodeJS.ErrnoException).code}`
      logger.log('warn', 'mDNS names of VMs do not resolve', { error: String(error) })
    }
    socket.on('error', fail).on('message', (message, from) => {
      if (!network || !isHostOf(network, parseIpv4(from.address) ?? 0) || from.port === 0) return
      const query = readQuery(message)
      if (query) for (const listener of this.#listeners) listener(query, from)
    })
    // Binding to the group address leaves unicast packets to the machine's other responders.
    socket.bind(MDNS_GROUP.port, MDNS_GROUP.address, () => {
      try {
        socket.addMembership(MDNS_GROUP.address, hostOf(own))
        socket.setMulticastInterface(hostOf(own))
        socket.setMulticastTTL(HOPS)
        socket.setTTL(HOPS)
        this.isReady = true
      } catch (error) {
        fail(error)
      }
    })
  }

  /** Passes on the queries from its subnet. The socket closes with its last listener. */
  listen(listener: Listener): Disposable {
    this.#listeners.add(listener)
    return {
      [Symbol.dispose]: () => {
        if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return
        this.isClosed = true
        this.#socket.close()
      },
    }
  }

  /** Errors are ignored, since resolvers repeat their queries. */
  send(message: Uint8Array, { address, port }: Peer): void {
    this.#socket.send(message, port, address, () => {})
  }
}

export class ResponderSockets {
  readonly #logger: Logger
  readonly #sockets = new Map<string, ResponderSocket>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns the socket at this machine's address on a link. One that has failed is tried anew. */
  at(own: string): ResponderSocket {
    for (const [address, { isClosed, problem }] of this.#sockets)
      if (isClosed || problem) this.#sockets.delete(address)
    const socket = this.#sockets.getOrInsertComputed(
      own,
      () => new ResponderSocket(this.#logger, own),
    )
    return socket
  }
}
