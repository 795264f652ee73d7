import { PAGE_BYTES } from '../constants.ts'
import { FrameError } from '../errors.ts'
import type { UnpackerDeps } from './types.ts'

/** The disk is read in aligned pieces of 128 KiB, if a message needs several blocks of one. */
const PIECE_BLOCKS = 32
const WANTED_BLOCKS_MIN = 3
/** The pieces that are kept for the later messages of a checkpoint: 32 MiB. */
const KEPT_PIECES_MAX = 256

type Disk = Pick<UnpackerDeps, 'readDisk' | 'diskBytes'>

interface Place {
  readonly block: number
  /** Where the block belongs in the message. */
  readonly offset: number
}

/**
 * Reads the disk blocks that messages refer to. The pages of a file are scattered in memory, so its
 * neighbouring blocks are often wanted by different messages of a checkpoint.
 */
export class BlockReader {
  readonly #disk: Disk
  readonly #pieces = new Map<number, Uint8Array>()

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** @param places - pairs of a block's number and its offset in `message` */
  async fill(message: Uint8Array, places: Uint32Array): Promise<void> {
    const byPiece = new Map<number, Place[]>()
    for (let at = 0; at < places.length; at += 2) {
      const [block = 0, offset = 0] = [places[at], places[at + 1]]
      if ((block + 1) * PAGE_BYTES > this.#disk.diskBytes) {
        throw new FrameError(`block ${block} is not on the disk`)
      }
      const piece = Math.floor(block / PIECE_BLOCKS)
      if (!byPiece.get(piece)?.push({ block, offset })) byPiece.set(piece, [{ block, offset }])
    }
    if (this.#pieces.size > KEPT_PIECES_MAX) this.clear()
    await Promise.all([...byPiece].map(([piece, some]) => this.#fillFrom(piece, some, message)))
  }

  /** Forgets what it has read. Call it before the disk changes. */
  clear(): void {
    this.#pieces.clear()
  }

  async #fillFrom(piece: number, places: readonly Place[], message: Uint8Array): Promise<void> {
    const isWorthIt = places.length >= WANTED_BLOCKS_MIN
    const bytes = this.#pieces.get(piece) ?? (isWorthIt ? await this.#read(piece) : undefined)
    for (const { block, offset } of places) {
      const start = (block % PIECE_BLOCKS) * PAGE_BYTES
      if (bytes) message.set(bytes.subarray(start, start + PAGE_BYTES), offset)
      else
        await this.#disk.readDisk(block * PAGE_BYTES, message.subarray(offset, offset + PAGE_BYTES))
    }
  }

  async #read(piece: number): Promise<Uint8Array> {
    const pieceBytes = PIECE_BLOCKS * PAGE_BYTES
    const start = piece * pieceBytes
    const bytes = Buffer.allocUnsafeSlow(Math.min(pieceBytes, this.#disk.diskBytes - start))
    await this.#disk.readDisk(start, bytes)
    this.#pieces.set(piece, bytes)
    return bytes
  }
}
