/**
 * Serves a disk image as a FUSE file system of one file, and injects faults into its requests. The
 * messages are those of fuse(4) and linux/fuse.h, on a little-endian machine.
 */
import { fstatSync, read, readSync, writeSync, writevSync } from 'node:fs'
import { constants } from 'node:os'
import { promisify } from 'node:util'
import type { DiskFault } from './faults.ts'

const SLOW_SYNC_MS = 300
const PAYLOAD_BYTES_MAX = 2 ** 20
const PAGE_BYTES = 4_096
/** The most requests that may wait. Reads must still get through while all writes hang. */
const BACKGROUND_MAX = 4_096
const VALID_SECONDS = 86_400n

const OPCODE = { getattr: 3, open: 14, read: 15, write: 16, statfs: 17, fsync: 20, init: 26 }
/** FORGET, INTERRUPT and BATCH_FORGET get no reply. */
const UNANSWERED: ReadonlySet<number> = new Set([2, 36, 42])
/** FUSE_BIG_WRITES, FUSE_ASYNC_DIO and FUSE_MAX_PAGES. */
const INIT_FLAGS = (1 << 5) | (1 << 15) | (1 << 22)
const FOPEN_DIRECT_IO = 1
/** The byte offsets of the fields in a FUSE request. The last three are of reads and writes. */
const AT = { opcode: 4, unique: 8, offset: 48, size: 56, payload: 80 }

export class ImageServer {
  readonly #fuse: number
  readonly #image: number
  #fault: DiskFault | undefined
  #held: Buffer[] = []

  /** Both members are file descriptors. `fuse` is that of a mounted /dev/fuse. */
  constructor({ fuse, image }: { readonly fuse: number; readonly image: number }) {
    this.#fuse = fuse
    this.#image = image
  }

  /** Sets or ends the fault, and looks again at the requests that hang. */
  setFault(fault: DiskFault | undefined): void {
    this.#fault = fault
    for (const request of this.#held.splice(0)) this.#take(request)
  }

  /** Rejects with `ENODEV` when the file system is unmounted. */
  async serve(): Promise<never> {
    const buffer = Buffer.alloc(PAYLOAD_BYTES_MAX + PAGE_BYTES)
    const readAsync = promisify(read)
    for (;;) {
      const { bytesRead } = await readAsync(this.#fuse, buffer, 0, buffer.length, null)
      this.#take(buffer.subarray(0, bytesRead))
    }
  }

  #take(request: Buffer): void {
    const opcode = request.readUInt32LE(AT.opcode)
    if (UNANSWERED.has(opcode)) return
    const isIo = [OPCODE.read, OPCODE.write, OPCODE.fsync].includes(opcode)
    const fault = isIo ? this.#fault : undefined
    // A sync covers only completed writes. If it hung too, the loop device would send no reads.
    if (fault === 'disk-hangs' || (fault === 'writes-hang' && opcode === OPCODE.write)) {
      this.#held.push(Buffer.from(request))
    } else if (fault === 'disk-errors') this.#reply(request, constants.errno.EIO)
    else if (fault === 'slow-disk' && opcode === OPCODE.fsync) {
      setTimeout((copy) => this.#reply(copy, Buffer.alloc(0)), SLOW_SYNC_MS, Buffer.from(request))
    } else this.#reply(request, this.#perform(opcode, request))
  }

  /** Returns the body of the reply, or an error number. */
  #perform(opcode: number, request: Buffer): Buffer | number {
    switch (opcode) {
      case OPCODE.init:
        return initReply()
      case OPCODE.getattr:
        return attributesOf(this.#image)
      case OPCODE.open:
        return structOf(16, { 8: FOPEN_DIRECT_IO })
      case OPCODE.statfs:
        return structOf(80, { 40: PAGE_BYTES })
      case OPCODE.read: {
        const bytes = Buffer.allocUnsafe(request.readUInt32LE(AT.size))
        return bytes.subarray(0, readSync(this.#image, bytes, { position: offsetOf(request) }))
      }
      case OPCODE.write: {
        const bytes = request.subarray(AT.payload)
        return structOf(8, { 0: writeSync(this.#image, bytes, 0, bytes.length, offsetOf(request)) })
      }
      case OPCODE.fsync:
        // The real machine keeps its power, and its own disk must not add to the waits.
        return Buffer.alloc(0)
      default:
        return constants.errno.ENOSYS
    }
  }

  #reply(request: Buffer, result: Buffer | number): void {
    const [error, body] = typeof result === 'number' ? [-result, Buffer.alloc(0)] : [0, result]
    const header = structOf(16, { 0: 16 + body.length, 4: error })
    request.copy(header, 8, AT.unique, AT.unique + 8)
    writevSync(this.#fuse, [header, body])
  }
}

function offsetOf(request: Buffer): number {
  return Number(request.readBigUInt64LE(AT.offset))
}

/** Returns a structure of zeros, with 32-bit values at the given offsets. */
function structOf(bytes: number, fields: Readonly<Record<number, number>>): Buffer {
  const struct = Buffer.alloc(bytes)
  for (const [offset, value] of Object.entries(fields)) struct.writeInt32LE(value, Number(offset))
  return struct
}

/** Returns a `fuse_init_out` for version 7.28, the first that allows large requests. */
function initReply(): Buffer {
  const reply = structOf(64, { 0: 7, 4: 28, 12: INIT_FLAGS, 20: PAYLOAD_BYTES_MAX })
  reply.writeUInt16LE(BACKGROUND_MAX, 16)
  reply.writeUInt16LE(BACKGROUND_MAX, 18)
  reply.writeUInt16LE(PAYLOAD_BYTES_MAX / PAGE_BYTES, 28)
  return reply
}

/** Returns a `fuse_attr_out` with the mode and the size of the image, and one link. */
function attributesOf(image: number): Buffer {
  const { mode, size } = fstatSync(image)
  const reply = structOf(104, { 16: 1, 76: mode, 80: 1 })
  reply.writeBigUInt64LE(VALID_SECONDS, 0)
  reply.writeBigUInt64LE(BigInt(size), 24)
  return reply
}
