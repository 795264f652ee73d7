import type { Defaulted, MonotonicMs } from '@mycelium/interface'
import { checkFields, checkType, givenOptions } from '@mycelium/interface/arguments'
import { freeBuffer } from '@mycelium/interface/bytes'
import { Serial } from '@mycelium/interface/serial'
import { withClock } from '@mycelium/interface/system'
import { loadAddon, type NativePacker } from '../addon.ts'
import { compress } from '../compression.ts'
import { CHUNK_BYTES_MAX, TRIM_INTERVAL_MS } from '../constants.ts'
import { nativeOf } from '../region.ts'
import { isCompressed, typeOf } from '../wire.ts'
import type { KnownBlocks, Packer, PackerDeps, PackerSendOptions } from './types.ts'
import { PACKED_HEAD_BYTES, STEPS_EXTRA_BYTES, writePackedHead } from './wire.ts'

const DIGEST_BYTES = 16
/** Both ends free their windows of 16 MiB once no large message has come for this long. */
const WINDOW_KEPT_MS = 2_000
const LARGE_BYTES = CHUNK_BYTES_MAX / 2
/** The digests of pages are dropped after a {@link TRIM_INTERVAL_MS} in which less was sent. */
const BUSY_BYTES_MIN = 4 * 2 ** 20
/** A shorter message is not worth a call of the compressor. */
const COMPRESSED_BYTES_MIN = 1_024
/**
 * After a large message that shrinks by less than this part, some are not even tried. Their number
 * doubles with each such message in a row, because one may hold only a run of encrypted pages.
 */
const SAVING_MIN = 0.05
const SKIPPED_MESSAGES_MAX = 16

const SEND_OPTIONS = {
  blockOffsets: 'array?',
  onReleased: 'function?',
  mayWait: 'boolean?',
} as const
const NOTHING = new Uint8Array()

/** Returns a keyed digest for each whole 4,096 bytes. Digests are valid only in this process. */
export function digestBlocks(bytes: Uint8Array): Uint8Array {
  return loadAddon().digestBlocks(bytes)
}

/** Creates the sending side of packing for one channel. Its standby needs an `Unpacker`. */
export function createPacker(deps: Defaulted<PackerDeps>): Packer {
  checkFields('deps', deps, { channel: ['send'], region: 'object' })
  if (deps.clock !== undefined) checkType('clock', deps.clock, ['now'])
  return new ChannelPacker(withClock(deps))
}

/**
 * It learns what the standby has from the messages themselves: after a footer the standby has that
 * checkpoint, and after an offer nothing is known. A primary answers a refusal with an offer. A
 * message between a refused footer and that offer may fail its checksum, which ends the channel.
 */
class ChannelPacker implements Packer {
  isCompressing = false
  readonly #deps: PackerDeps
  readonly #native: NativePacker
  readonly #serial = new Serial()
  #sentBytes = 0
  #hasBase = false
  /** When the window may be freed. Undefined if it is empty. */
  #windowUntil: MonotonicMs | undefined
  /** The large messages that are still to be skipped, and those after the next failure. */
  #skips = { left: 0, next: 0 }
  /** When the present interval began, and the bytes that were sent until then. */
  #interval: { readonly since: MonotonicMs; readonly sentBytes: number }

  constructor(deps: PackerDeps) {
    this.#deps = deps
    this.#interval = { since: deps.clock.now(), sentBytes: 0 }
    this.#native = new (loadAddon().Packer)(nativeOf(deps.region))
  }

  get sentBytes(): number {
    return this.#sentBytes
  }

  setBlocks(blocks: readonly KnownBlocks[]): void {
    checkType('blocks', blocks, 'array')
    for (const run of blocks)
      checkFields('a run of blocks', run, { first: 'number', digests: 'bytes' })
    if (blocks.length === 0) return
    const set = this.#serial.run(() => {
      if (!this.#hasBase) return
      const digests = Buffer.concat(blocks.map((run) => run.digests))
      const numbers = new Uint32Array(digests.length / DIGEST_BYTES)
      let at = 0
      for (const { first, digests: own } of blocks) {
        for (let index = 0; index < own.length / DIGEST_BYTES; index++)
          numbers[at++] = first + index
      }
      this.#native.setBlocks(new Uint8Array(numbers.buffer), digests)
    })
    // Without the blocks, pages are sent in full. A closed packer fails the next `send` too.
    set.catch(() => {})
  }

  async send(message: Uint8Array, options: PackerSendOptions = {}): Promise<void> {
    checkType('message', message, 'bytes')
    const given = givenOptions('send', options, SEND_OPTIONS)
    const { blockOffsets = [], onReleased, mayWait = false } = given
    for (const offset of blockOffsets) checkType('each of blockOffsets', offset, 'number')
    await this.#serial.run(async () => {
      const packed = await this.#pack(message, blockOffsets).catch((error: unknown) => {
        onReleased?.()
        throw error
      })
      this.#sentBytes += (packed ?? message).byteLength
      const released = (): void => {
        if (packed) freeBuffer(new Uint8Array(packed.buffer))
        onReleased?.()
      }
      const keeping = packed || onReleased ? { onReleased: released } : {}
      await this.#deps.channel.send(packed ?? message, { ...keeping, mayWait })
      if (typeOf(message) !== 'footer') return
      this.#freeUnusedDigests()
      await this.#freeUnusedWindow()
    })
  }

  [Symbol.dispose](): void {
    this.#native.close()
  }

  /** Returns undefined if the message should be sent as it is. */
  async #pack(message: Uint8Array, offsets: readonly number[]): Promise<Uint8Array | undefined> {
    const steps = await this.#findReferences(message, offsets)
    const compressed = await this.#compress(steps, message)
    if (compressed && steps) freeBuffer(new Uint8Array(steps.buffer))
    const packed = compressed?.bytes ?? steps
    if (packed === undefined) return undefined
    writePackedHead(packed, {
      hasSteps: steps !== undefined,
      isCompressed: compressed !== undefined,
      originalBytes: message.byteLength,
      bodyBytes: compressed?.bodyBytes ?? packed.byteLength - PACKED_HEAD_BYTES,
      checksum: loadAddon().hash64(message),
    })
    return packed
  }

  /** Notes what a message does to the standby. Returns its steps, after room for a header. */
  async #findReferences(
    message: Uint8Array,
    offsets: readonly number[],
  ): Promise<Uint8Array | undefined> {
    const type = typeOf(message)
    const isOpaque = type === 'chunk' && isCompressed(message)
    if (type === 'offer' || isOpaque) this.#native.forget()
    if (type === 'footer') this.#native.commit()
    if (type === 'offer' || type === 'footer') this.#hasBase = type === 'footer'
    if (type === 'chunk' ? isOpaque : offsets.length === 0) return undefined
    const room = Buffer.allocUnsafeSlow(PACKED_HEAD_BYTES + message.byteLength + STEPS_EXTRA_BYTES)
    const out = room.subarray(PACKED_HEAD_BYTES)
    const length = await (type === 'chunk'
      ? this.#native.packRecords(message, out)
      : this.#native.pack(message, out, new Uint8Array(Uint32Array.from(offsets).buffer)))
    if (length === 0) return void freeBuffer(room)
    if (this.#windowUntil === undefined || message.byteLength >= LARGE_BYTES) {
      this.#windowUntil = this.#deps.clock.now() + WINDOW_KEPT_MS
    }
    return room.subarray(0, PACKED_HEAD_BYTES + length)
  }

  async #compress(
    steps: Uint8Array | undefined,
    message: Uint8Array,
  ): Promise<{ readonly bytes: Uint8Array; readonly bodyBytes: number } | undefined> {
    const body = steps?.subarray(PACKED_HEAD_BYTES) ?? message
    const { byteLength: bodyBytes } = body
    if (!this.isCompressing || bodyBytes < COMPRESSED_BYTES_MIN) return undefined
    const isLarge = bodyBytes >= LARGE_BYTES
    if (isLarge && this.#skips.left-- > 0) return undefined
    const bytes = await compress(body, PACKED_HEAD_BYTES)
    const hasPaid = bytes !== undefined && bytes.byteLength <= bodyBytes * (1 - SAVING_MIN)
    if (isLarge) {
      const left = hasPaid ? 0 : this.#skips.next
      this.#skips = { left, next: hasPaid ? 0 : Math.min(2 * left || 1, SKIPPED_MESSAGES_MAX) }
    }
    return bytes && { bytes, bodyBytes }
  }

  #freeUnusedDigests(): void {
    const now = this.#deps.clock.now()
    if (now < this.#interval.since + TRIM_INTERVAL_MS) return
    if (this.#sentBytes < this.#interval.sentBytes + BUSY_BYTES_MIN) this.#native.forget()
    this.#interval = { since: now, sentBytes: this.#sentBytes }
  }

  async #freeUnusedWindow(): Promise<void> {
    if (this.#deps.clock.now() < (this.#windowUntil ?? Infinity)) return
    this.#windowUntil = undefined
    this.#native.clearWindow()
    const message = new Uint8Array(PACKED_HEAD_BYTES)
    const sizes = { originalBytes: 0, bodyBytes: 0, checksum: loadAddon().hash64(NOTHING) }
    writePackedHead(message, { hasSteps: false, isCompressed: false, ...sizes })
    this.#sentBytes += message.byteLength
    await this.#deps.channel.send(message)
  }
}
