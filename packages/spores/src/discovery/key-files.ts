import {
  createCrypto,
  DocumentError,
  type NetworkId,
  nodeIdOf,
  type Recovery,
  type Signer,
} from '@mycelium/identity'
import {
  type AbortOptions,
  type Clock,
  type NodeId,
  type Place,
  PLACE_FILE_BYTES_MAX,
} from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import { SporesRecordError } from '../errors.ts'
import { SEED_READER_INIT, type SeedReaderInit } from './seed-reader.ts'
import { readJson, signJson, type SignedJson } from './signed-json.ts'

export interface KeyFilesDeps {
  readonly place: Pick<Place, 'read' | 'write' | 'remove'>
  /** Signs with this node's key. */
  readonly signer: Signer
  /** The result of `recoveryOf(membership)`. */
  readonly recovery: Pick<Recovery, 'rotation' | 'sealKeys' | 'acceptKeys'>
  /** Returns the proven members that this node writes keys for. Only an authority needs any. */
  readonly recipients: () => readonly NodeId[]
  /** Returns true if a node is an authority now. Only the files of authorities are believed. */
  readonly isAuthority: (node: NodeId) => boolean
  /** @default the system clock */
  readonly clock?: Clock
}

const pathOf = (node: NodeId): string => `keys/${node}`

/**
 * The files `keys/<node id>` at one witness, which carry a rotated isolation key to members that
 * were off. Any authority writes them, and never replaces an authority's file of a later rotation.
 */
export class KeyFiles {
  readonly #deps: KeyFilesDeps & { readonly clock: Clock }
  readonly #network: NetworkId
  readonly #isRevoked: (node: NodeId) => boolean
  /** The nodes whose files this node has written or checked. */
  readonly #served = new Set<NodeId>()

  constructor(deps: KeyFilesDeps, init: SeedReaderInit) {
    const shape = {
      place: 'object',
      signer: ['sign'],
      recovery: 'object',
      recipients: 'function',
      isAuthority: 'function',
    } as const
    checkFactory('new KeyFiles', [deps, shape], [init, SEED_READER_INIT])
    this.#deps = { clock: createSystemClock(), ...deps }
    this.#network = init.network
    this.#isRevoked = init.isRevoked ?? (() => false)
  }

  /** Returns a text that changes whenever the files need to be published again. */
  fingerprint(): string {
    const rotation = this.#deps.recovery.rotation()
    return rotation === undefined ? '' : [rotation, ...this.#recipients()].join()
  }

  /**
   * Writes the files that are missing, damaged, older or not by an authority, and removes those of
   * revoked nodes. Call {@link fetch} first, so that a node that was off knows the authorities.
   */
  async publish(options?: AbortOptions): Promise<void> {
    const { place, signer, recovery, clock } = this.#deps
    const network = this.#network
    if (recovery.rotation() === undefined) return
    for (const node of [...this.#served].filter(this.#isRevoked)) {
      await place.remove(`${network}/${pathOf(node)}`, options)
      this.#served.delete(node)
    }
    for (const node of this.#recipients()) {
      this.#served.add(node)
      if (!(await this.#isOutdated(node, options))) continue
      const [rotation, sealed] = [recovery.rotation(), recovery.sealKeys(node)]
      if (sealed === undefined) continue
      const path = pathOf(node)
      const fields = { rotation, sealed: Buffer.from(sealed).toString('base64') }
      const file = { sequence: Math.floor(clock.unixMs()), fields }
      await place.write(`${network}/${path}`, signJson(signer, { network, path }, file), options)
    }
  }

  /** Resolves to true if {@link publish} would write the file of one of these nodes. */
  async isAnyOutdated(nodes: readonly NodeId[], options?: AbortOptions): Promise<boolean> {
    if (this.#deps.recovery.rotation() === undefined) return false
    const recipients = new Set(this.#recipients())
    for (const node of nodes) {
      if (recipients.has(node) && (await this.#isOutdated(node, options))) return true
    }
    return false
  }

  /**
   * Reads this node's own file, and resolves to true if it held a new valid key. The writer need
   * not be known, because the signed facts inside prove the key.
   *
   * @throws {SporesRecordError} `ERR_SPORES_RECORD` if the file fails verification
   */
  async fetch(options?: AbortOptions): Promise<boolean> {
    const { recovery, signer } = this.#deps
    const self = nodeIdOf(signer.publicKey)
    const { rotation, sealed } = (await this.#read(self, options))?.fields ?? {}
    if (typeof sealed !== 'string' || rotation === recovery.rotation()) return false
    return await recovery.acceptKeys(Buffer.from(sealed, 'base64')).catch((cause: unknown) => {
      if (!(cause instanceof DocumentError)) throw cause
      throw new SporesRecordError(pathOf(self), 'its keys cannot be opened', { cause })
    })
  }

  #recipients(): NodeId[] {
    const self = nodeIdOf(this.#deps.signer.publicKey)
    const nodes = this.#deps.recipients().filter((node) => node !== self && !this.#isRevoked(node))
    return nodes.toSorted()
  }

  async #isOutdated(node: NodeId, options: AbortOptions | undefined): Promise<boolean> {
    const { recovery, isAuthority } = this.#deps
    const file = await this.#read(node, options).catch((error: unknown) => {
      if (error instanceof SporesRecordError) return undefined
      throw error
    })
    const rotation = file?.fields['rotation']
    const isBelieved = file !== undefined && isAuthority(file.node) && !this.#isRevoked(file.node)
    const found = isBelieved && typeof rotation === 'string' ? rotation : ''
    return found < (recovery.rotation() ?? '')
  }

  async #read(node: NodeId, options: AbortOptions | undefined): Promise<SignedJson | undefined> {
    const { place } = this.#deps
    const [network, path] = [this.#network, pathOf(node)]
    const bytes = await place.read(`${network}/${path}`, options)
    // Key files are ordered by their rotation. Their date is ignored: this clock may be wrong.
    const expected = { network, path, unixMs: Infinity, bytesMax: PLACE_FILE_BYTES_MAX }
    return bytes && readJson(createCrypto(), expected, bytes)
  }
}
