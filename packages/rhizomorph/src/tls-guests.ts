/** Accepts the channels of keys that are not pinned, apart from those of the peers. */
import type { X509Certificate } from 'node:crypto'
import { checkRange, type NodeId } from '@mycelium/interface'
import { checkOptions, checkType, type Shape } from '@mycelium/interface/arguments'
import { CHANNEL_INIT } from './arguments.ts'
import { ChannelAcceptor } from './channel-acceptor.ts'
import { type ChannelDeps, type ChannelInit, resolveChannelConfig } from './channel-config.ts'
import type { RefusalReason } from './core/session-types.ts'
import type { LinkSocket } from './link-socket.ts'
import type { LinkedChannel } from './linked-channel.ts'
import { refuse } from './tls-sockets.ts'

/**
 * Guests share the port of the peers, and have their own limits. Their channels never reach
 * `accept`. `sessionsMax` bounds the connections of all guests.
 */
export interface TlsGuestsInit extends ChannelInit {
  /**
   * Returns the name of the guest that has proven the key of a certificate, or `undefined` to
   * refuse it. Each of the guest's processes chooses a node id that begins with this name.
   */
  identify(certificate: X509Certificate): string | undefined
  /** The prefix of the purposes that a guest may open. */
  readonly purpose: string
  /** Takes a guest's channel. It must not throw. */
  serve(channel: LinkedChannel): void
  /** The most connections of one guest. Further ones are refused with `queue-full`. */
  readonly connectionsOfOneMax: number
}

const INIT: Shape<TlsGuestsInit> = {
  ...CHANNEL_INIT,
  identify: 'function',
  purpose: 'string',
  serve: 'function',
  connectionsOfOneMax: 'number',
}

export class TlsGuests {
  readonly connectionsMax: number
  readonly #init: TlsGuestsInit
  readonly #acceptor: ChannelAcceptor
  readonly #serving: Promise<void>
  /** The number of admitted connections of each guest that has any. */
  readonly #counts = new Map<string, number>()
  #count = 0

  constructor(deps: ChannelDeps, local: NodeId, init: TlsGuestsInit) {
    checkType('guests', init, 'object')
    checkOptions('guests', init, INIT)
    const config = resolveChannelConfig(init)
    checkRange('connectionsOfOneMax', init.connectionsOfOneMax, [1, config.sessionsMax])
    this.connectionsMax = config.sessionsMax
    this.#init = init
    this.#acceptor = new ChannelAcceptor(deps, local, config)
    this.#serving = this.#serve()
  }

  async #serve(): Promise<void> {
    for await (const channel of this.#acceptor.accept(this.#init.purpose)) this.#init.serve(channel)
  }

  /** Takes a connection whose key is not pinned. `address` is its name in reports. */
  take(socket: LinkSocket, address: string): void {
    const certificate = socket.getPeerX509Certificate()
    const guest = certificate && this.#init.identify(certificate)
    if (guest === undefined) return refuse(socket)
    this.#acceptor.handle(socket, address, (from) =>
      from.startsWith(guest) ? this.#admit(socket, guest) : 'not-allowed',
    )
  }

  #admit(socket: LinkSocket, guest: string): RefusalReason | undefined {
    const isFull =
      this.#count >= this.connectionsMax ||
      (this.#counts.get(guest) ?? 0) >= this.#init.connectionsOfOneMax
    if (isFull || socket.destroyed) return 'queue-full'
    this.#add(guest, 1)
    socket.once('close', () => this.#add(guest, -1))
    return undefined
  }

  #add(guest: string, change: number): void {
    const count = (this.#counts.get(guest) ?? 0) + change
    this.#count += change
    if (count === 0) this.#counts.delete(guest)
    else this.#counts.set(guest, count)
  }

  async stop(reason: Error): Promise<void> {
    await this.#acceptor.stop(reason)
    await this.#serving
  }
}
