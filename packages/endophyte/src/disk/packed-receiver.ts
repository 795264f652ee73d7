import type { BulkChannel } from '@mycelium/interface'
import { createUnpacker, type Region, type Unpacker } from '@mycelium/ram'
import type { DiskFolder } from './disk-folder.ts'
import { SharedChannel } from './shared-channel.ts'
import { encodeDiskMessage } from './wire.ts'

/** A checkpoint that took less of this host's time is not worth a further message. */
const REPORTED_MS_MIN = 5

export interface PackedReceiverDeps {
  /** The guest's memory. Without it, nothing is unpacked. */
  readonly region: Region | undefined
  readonly folder: Pick<DiskFolder, 'read' | 'volume'>
  /** Handles each disk message. */
  take(bytes: Uint8Array): Promise<void>
  /** Called if a message cannot be restored. The channel then ends. */
  failed(): void
}

/** A standby's end of a channel: it unpacks the messages, and reports what they have cost. */
export class PackedReceiver {
  readonly #channel: BulkChannel
  readonly #shared: SharedChannel
  readonly #deps: PackedReceiverDeps
  #isAccepted = false
  #readBytes = 0
  #readMs = 0

  constructor(channel: BulkChannel, deps: PackedReceiverDeps) {
    this.#channel = channel
    this.#deps = deps
    const { region, take } = deps
    this.#shared = new SharedChannel(channel, { take, unpacker: region && this.#unpacker(region) })
  }

  /** The view of the channel for memory replication. */
  get memory(): BulkChannel {
    return this.#shared.memory
  }

  /** Accepts the active host's offer to pack its messages. Returns false if that is impossible. */
  accept(): boolean {
    this.#isAccepted = this.#deps.region !== undefined
    return this.#isAccepted
  }

  /** Tells the active host what a checkpoint has cost, of which `writeMs` went into storing it. */
  report(writeMs: number): void {
    const [readMs, readBytes] = [this.#readMs, this.#readBytes]
    const work = { busyMs: this.#shared.takeBusyMs(), diskMs: writeMs + readMs, readMs, readBytes }
    this.#readMs = this.#readBytes = 0
    if (!this.#isAccepted || work.busyMs < REPORTED_MS_MIN) return
    const message = encodeDiskMessage({ type: 'report', ...work })
    // The acknowledgement follows, and fails too if the channel has ended.
    this.#channel.send(message, { mayWait: true }).catch(() => {})
  }

  #unpacker(region: Region): Unpacker {
    const { folder, failed } = this.#deps
    let [reads, since] = [0, 0]
    const readDisk = async (offset: number, target: Uint8Array): Promise<void> => {
      if (reads++ === 0) since = performance.now()
      await folder.read(offset, target)
      this.#readBytes += target.length
      if (--reads === 0) this.#readMs += performance.now() - since
    }
    const disk = { readDisk, diskBytes: folder.volume.sizeBytes }
    const unpacker = createUnpacker({ channel: this.#channel, region, ...disk })
    return {
      unpack: (message) =>
        unpacker.unpack(message).catch((error: unknown) => {
          failed()
          throw error
        }),
      [Symbol.dispose]: () => unpacker[Symbol.dispose](),
    }
  }
}
