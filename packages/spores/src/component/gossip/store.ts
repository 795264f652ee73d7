/**
 * The last known addresses of the other members, kept in `peers.cbor` for the next start. Unlike
 * entries they do not expire, so a node that was off for a year still knows whom to dial.
 */
import { readStateFile, writeStateFile } from '@mycelium/component'
import type { Clock, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import { MESH_NODES_MAX } from '../../core/discovery/gossip-model.ts'
import { decodeAddresses, encodeAddresses, type NodeAddresses } from './address-wire.ts'
import { PEERS_MAX } from './settings.ts'

/** The minimum interval between writes, which spares SD cards. */
export const WRITE_INTERVAL_MS = 600_000
/**
 * How many writes of one run do not wait for the interval while the network is small. There, one
 * lost address may be the only way back to the others.
 */
export const EARLY_WRITES_MAX = 32

export interface AddressStoreDeps {
  readonly clock: Clock
  readonly logger: Logger
}

export class AddressStore implements AsyncDisposable {
  readonly #deps: AddressStoreDeps
  readonly #path: string
  readonly #known: Map<NodeId, NodeAddresses>
  #isDirty = false
  #earlyWritesLeft = EARLY_WRITES_MAX
  #writableAt: MonotonicMs = -Infinity
  #writing: Promise<void> = Promise.resolve()
  #cancel = (): void => {}

  private constructor(deps: AddressStoreDeps, path: string, stored: readonly NodeAddresses[]) {
    this.#deps = deps
    this.#path = path
    this.#known = new Map(stored.map((one) => [one.node, one]))
  }

  /** Opens the file. A missing or damaged one counts as empty. */
  static async open(deps: AddressStoreDeps, path: string): Promise<AddressStore> {
    const bytes = await readStateFile(path)
    return new AddressStore(deps, path, (bytes && decodeAddresses(bytes)) ?? [])
  }

  get all(): readonly NodeAddresses[] {
    return [...this.#known.values()]
  }

  get(node: NodeId): NodeAddresses | undefined {
    return this.#known.get(node)
  }

  /** Returns true if the addresses are new. A new version alone causes no write. */
  set(one: NodeAddresses): boolean {
    const before = this.#known.get(one.node)
    if (before === undefined && this.#known.size >= PEERS_MAX) {
      const oldest = this.all.reduce((a, b) => (a.version <= b.version ? a : b))
      this.#known.delete(oldest.node)
    }
    this.#known.set(one.node, one)
    const isNew = before?.addresses.join(' ') !== one.addresses.join(' ')
    if (isNew) this.#writeLater()
    return isNew
  }

  delete(node: NodeId): void {
    if (this.#known.delete(node)) this.#writeLater()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancel()
    if (this.#isDirty) this.#write()
    await this.#writing
  }

  #writeLater(): void {
    const { clock } = this.#deps
    const isEarly = this.#earlyWritesLeft > 0 && this.#known.size < MESH_NODES_MAX
    this.#isDirty = true
    this.#cancel()
    this.#cancel = clock.schedule(
      isEarly ? clock.now() : Math.max(clock.now(), this.#writableAt),
      () => {
        if (clock.now() < this.#writableAt) this.#earlyWritesLeft--
        this.#write()
      },
    )
  }

  #write(): void {
    const { clock, logger } = this.#deps
    const bytes = encodeAddresses(this.all)
    this.#isDirty = false
    this.#writableAt = clock.now() + WRITE_INTERVAL_MS
    this.#writing = this.#writing
      .then(() => writeStateFile(this.#path, bytes))
      .catch((error: unknown) => {
        // The file is only a hint for the next start. The end of this run tries again.
        this.#isDirty = true
        logger.log('warn', 'failed to save peer addresses', { error })
      })
  }
}
