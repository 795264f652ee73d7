/** Removes the writes to UEFI's flash that change nothing from QEMU's NBD requests. */
import { Duplex } from 'node:stream'
import { type Firmware, UEFI_AREA_BYTES } from '../core/qemu/firmware.ts'

const CLIENT_FLAGS_BYTES = 4
const OPTION = { bytes: 16, lengthAt: 12 } as const
const REQUEST = {
  magic: 0x25_60_95_13,
  bytes: 28,
  flagsAt: 4,
  typeAt: 6,
  offsetAt: 16,
  lengthAt: 24,
} as const
const WRITE = 1
const CACHE = 5
const SECTOR_BYTES = 512

/**
 * QEMU writes a sector for each byte that UEFI programs, and waits for the reply. When UEFI
 * compacts its variables, nearly all of those 800,000 writes repeat the one before. The filter
 * turns each repeat into a cache hint, which the server answers without touching the disk. That is
 * safe because nothing else writes to this part of the disk. Use one filter for each connection.
 */
export class FlashFilter {
  /** The start of a message that cannot be judged yet. */
  #held: Buffer = Buffer.alloc(0)
  /** The number of bytes until the next message. */
  #passing = CLIENT_FLAGS_BYTES
  /** The range and the data of the last request for the flash, if it wrote one sector. */
  #last: Buffer | undefined

  /** Takes the next bytes from QEMU, and returns those for the server. */
  push(chunk: Buffer): Buffer {
    const bytes = this.#held.length > 0 ? Buffer.concat([this.#held, chunk]) : chunk
    const parts: Buffer[] = []
    let [from, at] = [0, this.#passing]
    for (let next; (next = this.#judge(bytes.subarray(at))); at += next.length) {
      if (!next.isRepeat) continue
      const hint = Buffer.from(bytes.subarray(at, at + REQUEST.bytes))
      hint.writeUInt16BE(CACHE, REQUEST.typeAt)
      parts.push(bytes.subarray(from, at), hint)
      from = at + next.length
    }
    this.#passing = Math.max(0, at - bytes.length)
    this.#held = bytes.subarray(at)
    const rest = bytes.subarray(from, at)
    return parts.length > 0 ? Buffer.concat([...parts, rest]) : rest
  }

  /** Describes the message at the start of `bytes`, or returns `undefined` if it needs more. */
  #judge(bytes: Buffer): { readonly length: number; readonly isRepeat?: boolean } | undefined {
    if (bytes.length < OPTION.bytes) return undefined
    if (bytes.readUInt32BE() !== REQUEST.magic)
      return { length: OPTION.bytes + bytes.readUInt32BE(OPTION.lengthAt) }
    if (bytes.length < REQUEST.bytes) return undefined
    const isWrite = bytes.readUInt16BE(REQUEST.typeAt) === WRITE
    const length = REQUEST.bytes + (isWrite ? bytes.readUInt32BE(REQUEST.lengthAt) : 0)
    if (bytes.readBigUInt64BE(REQUEST.offsetAt) >= UEFI_AREA_BYTES) return { length }
    if (length !== REQUEST.bytes + SECTOR_BYTES || bytes.readUInt16BE(REQUEST.flagsAt) !== 0) {
      this.#last = undefined
      return { length }
    }
    if (bytes.length < length) return undefined
    const write = bytes.subarray(REQUEST.offsetAt, length)
    if (this.#last?.equals(write)) return { length, isRepeat: true }
    this.#last = Buffer.from(write)
    return { length }
  }
}

/** Returns QEMU's NBD connection as its server should see it. Closing either closes both. */
export function withFlashFilter(socket: Duplex, firmware: Firmware | undefined): Duplex {
  if (firmware !== 'uefi') return socket
  const filter = new FlashFilter()
  const filtered = new Duplex({
    read: () => void socket.resume(),
    write: (reply: Buffer, _, done) => void socket.write(reply, done),
    final: (done) => void socket.end(done),
    destroy: (error, done) => {
      socket.destroy()
      done(error)
    },
  })
  socket.on('data', (chunk: Buffer) => {
    const bytes = filter.push(chunk)
    if (bytes.length > 0 && !filtered.push(bytes)) socket.pause()
  })
  socket.on('error', () => {}) // 'close' follows
  socket.once('end', () => filtered.push(null)).once('close', () => filtered.destroy())
  return filtered
}
