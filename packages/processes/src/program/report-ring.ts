/**
 * The queue from a program's thread to the main thread, in shared memory. A report is visible at
 * once, even if the program then computes, and a busy main thread finds many of them together.
 */
import { WINDOW_BYTES } from '../constants.ts'

/** The kinds of reports. A `message` says that the next message of the thread's port is due. */
const TYPES = ['data', 'end', 'closed', 'read', 'taken', 'waiting', 'resized', 'message'] as const

export interface Report {
  readonly type: (typeof TYPES)[number]
  /** The stream of an output. */
  readonly stream: number
  /** The offset of an output, the deadline of a wait (or NaN), or the size of the memory. */
  readonly value: number
  readonly bytes: Uint8Array
}

/** The capacity, which is a power of two and holds the largest output. */
const RING_BYTES = 2 * WINDOW_BYTES
const HEADER_BYTES = 24
const CONTROL_BYTES = 16
/** The control words. The two positions count bytes, modulo 2^32. */
const WRITTEN = 0
const READ = 1
const IS_NOTIFIED = 2

export function createRing(): SharedArrayBuffer {
  return new SharedArrayBuffer(CONTROL_BYTES + RING_BYTES)
}

/** The writing end of a ring. It blocks while the ring is full. */
export class RingWriter {
  readonly #control: Int32Array
  readonly #ring: Uint8Array
  readonly #header = Buffer.alloc(HEADER_BYTES)
  readonly #wakeReader: () => void
  #position = 0

  constructor(shared: SharedArrayBuffer, wakeReader: () => void) {
    this.#control = new Int32Array(shared)
    this.#ring = new Uint8Array(shared, CONTROL_BYTES)
    this.#wakeReader = wakeReader
  }

  /** Appends a report, without waking the reader unless the ring is full. */
  write({ type, stream = 0, value = NaN, bytes }: Pick<Report, 'type'> & Partial<Report>): void {
    const length = bytes?.length ?? 0
    this.#awaitRoom(HEADER_BYTES + length)
    this.#header.writeUInt32LE(TYPES.indexOf(type), 0)
    this.#header.writeUInt32LE(length, 4)
    this.#header.writeDoubleLE(stream, 8)
    this.#header.writeDoubleLE(value, 16)
    // A stack overflow can interrupt this method, so the position advances only at its end.
    this.#copy(this.#header, this.#position)
    if (bytes !== undefined) this.#copy(bytes, this.#position + HEADER_BYTES)
    this.#position = Atomics.store(
      this.#control,
      WRITTEN,
      (this.#position + HEADER_BYTES + length) | 0,
    )
  }

  /** Wakes the reader, unless it is about to read anyway. */
  notify(): void {
    if (Atomics.exchange(this.#control, IS_NOTIFIED, 1) === 0) this.#wakeReader()
  }

  /** Blocks until the reader has taken all reports. */
  flush(): void {
    this.#awaitRoom(RING_BYTES)
  }

  #awaitRoom(size: number): void {
    for (;;) {
      const read = Atomics.load(this.#control, READ)
      if (((this.#position - read) | 0) + size <= RING_BYTES) return
      this.notify()
      Atomics.wait(this.#control, READ, read)
    }
  }

  #copy(bytes: Uint8Array, position: number): void {
    const start = position & (RING_BYTES - 1)
    if (start + bytes.length <= RING_BYTES) return this.#ring.set(bytes, start)
    this.#ring.set(bytes.subarray(0, RING_BYTES - start), start)
    this.#ring.set(bytes.subarray(RING_BYTES - start))
  }
}

/** Takes all reports from a ring. */
export function readRing(shared: SharedArrayBuffer): Report[] {
  const [control, ring] = [new Int32Array(shared), new Uint8Array(shared, CONTROL_BYTES)]
  Atomics.store(control, IS_NOTIFIED, 0)
  const [read, written] = [Atomics.load(control, READ), Atomics.load(control, WRITTEN)]
  const [start, size] = [read & (RING_BYTES - 1), (written - read) | 0]
  const taken = Buffer.concat([
    ring.subarray(start, start + size),
    ring.subarray(0, Math.max(0, start + size - RING_BYTES)),
  ])
  Atomics.store(control, READ, written)
  Atomics.notify(control, READ)
  const reports: Report[] = []
  for (let at = 0; at < size;) {
    const end = at + HEADER_BYTES + taken.readUInt32LE(at + 4)
    reports.push({
      type: TYPES[taken.readUInt32LE(at)] as Report['type'],
      stream: taken.readDoubleLE(at + 8),
      value: taken.readDoubleLE(at + 16),
      bytes: taken.subarray(at + HEADER_BYTES, end),
    })
    at = end
  }
  return reports
}
