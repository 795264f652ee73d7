import { createCrypto, type NetworkId, type Signer } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import type { Entry, EntryContent } from '../core/discovery/entry.ts'
import { readEntry, signEntry } from './entry-wire.ts'
import type { SeedGossip } from './seed-loop.ts'

/** The entries of a node that has seed files but no gossip: its own, and those that it has read. */
export class SilentBook implements SeedGossip {
  own: Entry
  readonly #deps: { readonly clock: Clock; readonly signer: Signer }
  readonly #network: NetworkId
  readonly #crypto = createCrypto()
  readonly #others = new Map<NodeId, Entry>()

  constructor(deps: { readonly clock: Clock; readonly signer: Signer }, network: NetworkId) {
    this.#deps = deps
    this.#network = network
    this.own = this.#sign({ epoch: 0, services: [] }, 0)
  }

  get entries(): readonly Entry[] {
    return [this.own, ...this.#others.values()]
  }

  /** Signs a new entry if it differs. */
  announce(change: Partial<Pick<EntryContent, 'epoch' | 'services'>>): void {
    const { own } = this
    const { epoch, services } = { ...own, ...change }
    if (JSON.stringify([epoch, services]) === JSON.stringify([own.epoch, own.services])) return
    this.own = this.#sign({ epoch, services }, own.version)
  }

  /** Without gossip, no node is known to be alive. */
  stateOf(): undefined {
    return undefined
  }

  merge(bytes: Uint8Array): boolean {
    const entry = readEntry(this.#crypto, this.#network, bytes)
    const isNew = entry.version > (this.#others.get(entry.node)?.version ?? -1)
    if (isNew) this.#others.set(entry.node, entry)
    return isNew
  }

  #sign(content: Pick<EntryContent, 'epoch' | 'services'>, after: number): Entry {
    const { clock, signer } = this.#deps
    const version = Math.max(Math.floor(clock.unixMs()), after + 1)
    const rest = { addresses: [], nodeType: '', cores: 0, memoryBytes: 0 }
    return signEntry(signer, this.#network, version, { ...content, ...rest })
  }
}
