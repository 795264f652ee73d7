import { hash } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { createBridge } from '../bridge.ts'
import type { Bridge, BridgeInit } from '../bridge-types.ts'
import type { BridgeOffer } from '../wire.ts'
import type { Context } from './context.ts'
import { type ExportHealth, Exports } from './exports.ts'
import { BRIDGE_KEY } from './secret.ts'
import type { BridgeRecord, LinkRecord } from './store.ts'
import type { StreamAudit } from './stream-audit.ts'

const LOOPBACK = '127.0.0.1'

/** What the node that runs a bridge knows of it. */
export interface Report {
  /** The fingerprint of the key that it runs with. */
  readonly fingerprint: string
  readonly isConnected: boolean
  readonly streams: number
  readonly offers: readonly BridgeOffer[]
  readonly exports: readonly ExportHealth[]
}

export interface HolderDeps extends Context {
  readonly streamAudit: StreamAudit
  /** Is called when the state of the bridge or its offers change. */
  readonly changed: () => void
}

/** Runs a bridge on the node that has its lease. */
export class Holder implements AsyncDisposable {
  readonly bridge: Bridge
  readonly #deps: HolderDeps
  readonly #exports: Exports
  readonly #name: string
  #link: LinkRecord
  /** The other side's fingerprint, while it is being stored. */
  #pairing: string | undefined

  /** @throws {NotReadyError} the key has not been sealed for this node yet */
  constructor(deps: HolderDeps, { name, link }: BridgeRecord) {
    const { clock, logger, streamAudit, changed } = deps
    this.#deps = deps
    this.#name = name
    this.#link = link
    const bridge = (this.bridge = createBridge({ clock, logger }, this.#initOf(link)))
    this.#exports = new Exports(deps, (exports) => bridge.setExports(exports))
    bridge.addEventListener('change', changed)
    bridge.addEventListener('opened', ({ detail }) => streamAudit.opened(detail))
    bridge.addEventListener('closed', ({ detail }) => streamAudit.closed(detail))
    bridge.addEventListener('refused', ({ detail }) => streamAudit.refused(detail))
  }

  get report(): Report {
    const { state, streamCount: streams, offers } = this.bridge
    const [{ fingerprint }, exports] = [this.#link, this.#exports.health]
    return { fingerprint, isConnected: state === 'connected', streams, offers, exports }
  }

  /** Returns false if the link of the record has changed so much that it needs a new holder. */
  fits({ link }: BridgeRecord): boolean {
    const own = this.#link
    const dialed = (one: LinkRecord): string => JSON.stringify(one.inviter ? [] : one.addresses)
    const isPeer = link.peer === undefined || link.peer === (own.peer ?? this.#pairing)
    return link.fingerprint === own.fingerprint && dialed(link) === dialed(own) && isPeer
  }

  update(record: BridgeRecord): void {
    this.#exports.update(record)
  }

  /** Connects to the bridge's own listener, for a client that has come to a full node's port. */
  async dial(client: string, options: AbortOptions): Promise<Duplex> {
    const { address } = this.bridge
    if (!address) throw new NotReadyError(`the bridge ${this.#name} does not listen`)
    // Each client gets a loopback address of its own, so that limits per address still apply.
    const [a = 0, b = 0] = hash('sha256', client, 'buffer')
    const from = { localAddress: `127.${a}.${b}.1`, noDelay: true, allowHalfOpen: true }
    const socket = connect({ ...address, ...from }).on('error', () => {})
    try {
      await once(socket, 'connect', options)
      return socket
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#exports[Symbol.asyncDispose](), this.bridge.stop()])
  }

  #initOf(link: LinkRecord): BridgeInit {
    const { peer = '', addresses, inviter } = link
    const key = BRIDGE_KEY.open(this.#deps, { name: this.#name, link })
    if (!inviter) return { key, dial: addresses, peer }
    const listen = { host: LOOPBACK, port: 0 }
    if (peer !== '') return { key, listen, peer }
    return { key, listen, invitation: inviter.invitation, onPaired: (found) => this.#pair(found) }
  }

  async #pair(peer: string): Promise<void> {
    const { store, audit, history, changed } = this.#deps
    const decide = ({ link, ...bridge }: BridgeRecord): BridgeRecord => {
      if (link.fingerprint !== this.#link.fingerprint || (link.peer ?? peer) !== peer)
        throw new ConflictError('the token has been used or replaced')
      return { ...bridge, link: { ...link, peer } }
    }
    this.#pairing = peer
    try {
      await store.change(this.#name, decide, {})
      this.#link = { ...this.#link, peer }
    } finally {
      this.#pairing = undefined
      changed()
    }
    audit.append({ event: 'bridge:paired', detail: { bridge: this.#name, peer } })
    const message = `The token of the bridge ${this.#name} was used.`
    history?.record({ type: 'bridge.paired', subject: this.#name, message })
  }
}
