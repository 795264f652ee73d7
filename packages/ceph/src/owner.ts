import { setMaxListeners } from 'node:events'
import { link, rm } from 'node:fs/promises'
import {
  type Clock,
  type Logger,
  type NodeId,
  VolumeClosedError,
  VolumeFencedError,
} from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { pause, unlessAborted, within } from '@mycelium/interface/system'
import type { VolumeRecord } from '@mycelium/storage'
import {
  BLOCK_BYTES,
  type Operation,
  type Outcome,
  type VolumeDriver,
} from '@mycelium/storage/engine'
import { DONE, ImageBlocks } from './blocks.ts'
import { ImageConnection } from './connection.ts'
import { CephUnreachableError } from './errors.ts'
import type { Fence } from './fence.ts'
import { ImageServer } from './image-server.ts'

/** How often a published server is tested, so that one that has failed is replaced. */
const TEST_INTERVAL_MS = 2_000
/** How long closing waits to take its client out of the record. */
const RECORD_MS_MAX = 5_000

interface ImageOwnerDeps {
  readonly self: NodeId
  readonly clock: Clock
  readonly logger?: Logger
}

/** A volume's image, opened under its lease. */
export class ImageOwner implements VolumeDriver {
  /** Aborts when the volume is closed or its lease is lost, which kills its server. */
  readonly signal: AbortSignal
  readonly #end = new AbortController()
  readonly #deps: ImageOwnerDeps
  readonly #fence: Fence
  readonly #connection: ImageConnection
  readonly #blocks: ImageBlocks
  readonly #growths = new Serial()
  /** The size at the start of the last server. qemu-nbd cannot grow an export. */
  #servedBytes: number | undefined
  #publicSocket: string | undefined
  #isClosing = false

  constructor(deps: ImageOwnerDeps, fence: Fence) {
    const { image, lease } = fence
    const { signal } = this.#end
    setMaxListeners(0, signal) // Each pending request listens to it.
    this.signal = signal
    this.#deps = deps
    this.#fence = fence
    lease.lost.addEventListener('abort', () => this.#endIfFenced(), { signal })
    this.#connection = new ImageConnection({
      id: image.id,
      logger: deps.logger,
      signal,
      start: () => this.#startServer(),
      // A volume that has been open waits for anything that an operator can correct.
      isFinal: (error) =>
        this.#servedBytes === undefined && !(error instanceof CephUnreachableError),
      // If this fails, the next owner blocklists a client that has gone, which does no harm.
      onDrained: () =>
        within(RECORD_MS_MAX, signal, (until) => fence.update({ clients: [] }, until)).catch(
          () => {},
        ),
    })
    this.#blocks = new ImageBlocks(this.#connection, (until) => image.changes({}, until))
  }

  get record(): VolumeRecord {
    return this.#fence.record
  }

  /** Fences all former clients, and opens the image. */
  async connect(signal: AbortSignal): Promise<void> {
    await unlessAborted(this.#connection.connect(), signal)
  }

  /** Fences an owner that has failed, and starts no client. Most maintenance needs none. */
  async fenceRecorded(signal: AbortSignal): Promise<void> {
    if (this.record.clients?.length) await this.#fence.excludeOthers(signal)
  }

  /** Lets other programs connect to the server, and to its replacements, at this path. */
  async publish(path: string): Promise<void> {
    this.#publicSocket = path
    await this.#link(await this.#connection.connect())
    void this.#keepTesting()
  }

  async run(operation: Operation, given?: AbortSignal): Promise<Outcome> {
    const signal = given ? AbortSignal.any([given, this.signal]) : this.signal
    this.#endIfFenced()
    signal.throwIfAborted()
    const fence = this.#fence
    if (operation.type === 'grow') {
      await this.#growths.run(async () => {
        const sizeBytes = await fence.image.grow(operation.sizeBytes, signal)
        await fence.update({ sizeBytes }, signal)
      })
      return DONE
    }
    if (operation.type === 'end-continuity') {
      // A rollback opens its snapshot after this, and so that client is not fenced.
      await this.connect(signal)
      await fence.update({ continuity: this.record.continuity + 1 }, signal)
      return DONE
    }
    if (operation.type === 'snapshot') {
      const { sizeBytes } = this.record
      await fence.image.takeSnapshot(operation.snapshot, signal)
      return { type: 'taken', nodes: [this.#deps.self], sizeBytes }
    }
    if (operation.type === 'extents' && this.#publicSocket !== undefined) {
      // Others write unseen. `data` is never wrong, so only the whole volume is listed.
      const { length } = operation
      if (length < this.record.sizeBytes)
        return { type: 'layout', extents: [{ length, kind: 'data' }] }
      this.#blocks.invalidateLayout()
    } else if ('offset' in operation)
      await this.#serveUpTo(operation.offset + operation.length, signal)
    return await this.#blocks.run(operation, signal)
  }

  async close(): Promise<void> {
    this.#isClosing = true
    // After the loss of the lease, the path may be that of a successor on this node.
    const path = this.signal.aborted ? undefined : this.#publicSocket
    if (path !== undefined) await rm(path, { force: true }).catch(() => {}) // It is dead anyway.
    await this.#connection.disconnect()
    this.#end.abort(new VolumeClosedError(this.#fence.image.id))
  }

  async #serveUpTo(end: number, signal: AbortSignal): Promise<void> {
    const isBeyond = (): boolean => end > (this.#servedBytes ?? 0)
    while (isBeyond()) {
      await this.connect(signal)
      if (isBeyond()) await this.#connection.disconnect()
    }
  }

  async #startServer(): Promise<ImageServer> {
    const [fence, signal] = [this.#fence, this.signal]
    if (this.#isClosing) this.#end.abort(new VolumeClosedError(fence.image.id))
    await fence.excludeOthers(signal)
    const { sizeBytes } = this.record
    const server = await ImageServer.start(fence.image, undefined, signal)
    try {
      await fence.admit(signal)
      await this.#link(server)
    } catch (error) {
      await server.stop()
      throw error
    }
    this.#servedBytes = sizeBytes
    return server
  }

  async #link({ socket }: ImageServer): Promise<void> {
    if (this.#publicSocket === undefined) return
    await rm(this.#publicSocket, { force: true })
    await link(socket, this.#publicSocket)
  }

  async #keepTesting(): Promise<void> {
    while (!this.signal.aborted) {
      await pause(TEST_INTERVAL_MS, this.signal, this.#deps.clock)
      // The request replaces a server that has failed. Other errors reach the volume's users.
      await this.run({ type: 'read', offset: 0, length: BLOCK_BYTES }).catch(() => {})
    }
  }

  #endIfFenced(): void {
    const { lease, image } = this.#fence
    if (lease.lost.aborted || this.#deps.clock.now() >= lease.validUntil)
      this.#end.abort(new VolumeFencedError(image.id))
  }
}
