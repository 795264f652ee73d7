import { checkFields, checkType } from '@mycelium/interface/arguments'
import { loadAddon, type NativeUnpacker } from '../addon.ts'
import { decompress } from '../compression.ts'
import { FrameError, ImageError } from '../errors.ts'
import { recycleBuffer, unpackedMessages } from '../free-buffer.ts'
import { nativeOf } from '../region.ts'
import { typeOf } from '../wire.ts'
import { BlockReader } from './block-reader.ts'
import type { Unpacker, UnpackerDeps } from './types.ts'
import { PACKED_HEAD_BYTES, readPackedHead } from './wire.ts'

/** Creates the receiving side of packing for one channel. */
export function createUnpacker(deps: UnpackerDeps): Unpacker {
  checkFields('deps', deps, {
    channel: 'object?',
    region: 'object',
    readDisk: 'function?',
    diskBytes: 'number?',
  })
  return new ChannelUnpacker(deps)
}

class ChannelUnpacker implements Unpacker {
  readonly #native: NativeUnpacker
  readonly #blocks: BlockReader
  readonly #channel: UnpackerDeps['channel']

  constructor(deps: UnpackerDeps) {
    this.#native = new (loadAddon().Unpacker)(nativeOf(deps.region))
    this.#channel = deps.channel
    this.#blocks = new BlockReader(deps)
  }

  async unpack(message: Uint8Array): Promise<Uint8Array | undefined> {
    checkType('message', message, 'bytes')
    const original = await this.#restore(message)
    // The disk changes with the checkpoint that this message ends.
    if (original && typeOf(original) === 'footer') this.#blocks.clear()
    return original
  }

  [Symbol.dispose](): void {
    this.#native.close()
  }

  async #restore(message: Uint8Array): Promise<Uint8Array | undefined> {
    const head = readPackedHead(message)
    if (head === undefined) return message
    if (head.originalBytes === 0) return void this.#native.clearWindow()
    const sent = message.subarray(PACKED_HEAD_BYTES)
    const body = head.isCompressed ? await decompress(sent, head.bodyBytes) : sent
    const original = head.hasSteps ? await this.#follow(body, head.originalBytes) : body
    if (loadAddon().hash64(original) !== head.checksum) {
      throw new ImageError('a message refers to a page or disk block that differs here')
    }
    if (original !== sent) recycleBuffer(this.#channel, message)
    if (head.hasSteps) unpackedMessages.add(original)
    return original
  }

  async #follow(steps: Uint8Array, length: number): Promise<Uint8Array> {
    const original = Buffer.allocUnsafeSlow(length)
    const places = await this.#native.unpack(steps, original).catch((cause: unknown) => {
      const { code, message } = cause as Error & { code?: string }
      throw code === 'ERR_RAM_CHUNK' ? new FrameError(message, { cause }) : cause
    })
    if (places.length > 0) await this.#blocks.fill(original, places)
    return original
  }
}
