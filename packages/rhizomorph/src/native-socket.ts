import { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { LinksAddon, NativeReport, NativeTls } from './addon.ts'

/**
 * The receive buffers of a link. More or larger blocks mean fewer event loop wake-ups, but more
 * memory per active link. An idle link touches none of them.
 */
const BLOCKS = 8
const BLOCK_BYTES: number = 256 * 1024

export interface NativeSocketInit {
  readonly addon: LinksAddon
  readonly context: object
  readonly isServer: boolean
  readonly exporterLabel: string
}

type Callback = (error?: Error | null) => void

interface Write {
  readonly part: Uint8Array
  /** Set on the last part of a write. */
  readonly onWritten: Callback | undefined
}

/**
 * A TLS 1.3 connection whose encryption and I/O run on an addon thread, except for small writes. It
 * is a Duplex, and also has a zero-copy interface: {@link readInPlace} and {@link writeInPlace}.
 */
export class NativeSocket extends Duplex {
  readonly localAddress: string | undefined
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  /** The original socket. It holds the address and counts toward the server's connection limit. */
  readonly #socket: Socket
  readonly #native: NativeTls
  readonly #opened = Promise.withResolvers<void>()
  readonly #released = Promise.withResolvers<void>()
  #certificate: X509Certificate | undefined
  #exported: Uint8Array | undefined
  readonly #exporterLabel: string
  #read: ((bytes: Uint8Array) => void) | undefined
  /** The filled blocks that have not been read, as pairs of block number and byte count. */
  #filled: number[] = []
  #hasEnded = false
  #isWanted = false
  #isHeld = false
  /** The parts that the next {@link uncork} submits together. */
  #parts: Uint8Array[] = []
  /** The pending writes, kept alive because the addon reads their memory. */
  readonly #writes: Write[] = []

  /** Takes over a connected socket from which nothing was read yet. */
  constructor(socket: Socket, { addon, context, isServer, exporterLabel }: NativeSocketInit) {
    super({ allowHalfOpen: false })
    this.#socket = socket
    socket.on('error', () => {}) // the addon reports errors
    this.localAddress = socket.localAddress
    this.remoteAddress = socket.remoteAddress
    this.remotePort = socket.remotePort
    this.#exporterLabel = exporterLabel
    this.#opened.promise.catch(() => {}) // nobody may be waiting
    const fd = descriptorOf(socket)
    if (fd === undefined) throw new Error('the socket is closed')
    const init = { context, fd, isServer, exporterLabel, blocks: BLOCKS, blockBytes: BLOCK_BYTES }
    this.#native = new addon.NativeTls(init, () => this.#changed(this.#native.take()))
  }

  /** Settles when the handshake is over; rejects if it fails. */
  get opened(): Promise<void> {
    return this.#opened.promise
  }

  getPeerX509Certificate(): X509Certificate | undefined {
    return this.#certificate
  }

  /** Returns only the value requested at construction, because another thread has the keys. */
  exportKeyingMaterial(length: number, label: string, context: Buffer): Buffer<ArrayBuffer> {
    const exported = this.#exported
    const isKnown = label === this.#exporterLabel && length === exported?.byteLength
    if (exported === undefined || !isKnown || context.byteLength > 0) {
      throw new Error(`${length} bytes of ${label} are not exported`)
    }
    return Buffer.from(exported)
  }

  /**
   * Passes each chunk to `read`, starting on the next tick, and then reuses its memory. Do not
   * combine it with other ways of reading.
   */
  readInPlace(read: (bytes: Uint8Array) => void): void {
    process.nextTick(() => {
      // First pass on what the stream has already buffered.
      for (let rest = this.read() as Uint8Array | null; rest !== null;) {
        read(rest)
        rest = this.read() as Uint8Array | null
      }
      this.#read = read
      this.resume() // so that the stream emits `end`
      this.#deliver()
    })
  }

  /** Stops or resumes reading. Unlike `pause`, it also applies to {@link readInPlace}. */
  setHeld(isHeld: boolean): void {
    this.#isHeld = isHeld
    if (!isHeld) this.#deliver()
  }

  /** Writes `parts` without copying. `onWritten` releases them, exactly once, even on failure. */
  writeInPlace(parts: readonly Uint8Array[], onWritten: Callback): void {
    const last = parts.length - 1
    parts.forEach((part, index) => {
      this.#parts.push(part)
      this.#writes.push({ part, onWritten: index === last ? onWritten : undefined })
    })
    if (this.writableCorked === 0) this.#submit()
  }

  override uncork(): void {
    super.uncork()
    if (this.writableCorked === 0) this.#submit()
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, callback: Callback): void {
    this.writeInPlace([chunk], callback)
  }

  override _writev(chunks: { readonly chunk: Uint8Array }[], callback: Callback): void {
    this.writeInPlace(
      chunks.map(({ chunk }) => chunk),
      callback,
    )
  }

  override _final(callback: Callback): void {
    this.#submit()
    this.#native.end()
    callback()
  }

  override _read(): void {
    this.#isWanted = true
    this.#deliver()
  }

  /** The stream is closed when the addon has let go of all memory. */
  override _destroy(error: Error | null, callback: Callback): void {
    this.#opened.reject(error ?? new Error('the connection was closed in its handshake'))
    this.#native.close()
    void this.#released.promise.then(() => {
      this.#socket.destroy()
      complete(this.#writes.splice(0), error)
      callback(error)
    })
  }

  #submit(): void {
    if (this.#parts.length === 0) return
    const isSent = this.#native.write(this.#parts)
    this.#parts = []
    // As in any stream, a callback never runs inside the write.
    if (isSent) process.nextTick(complete, this.#writes.splice(0))
  }

  #changed(report: NativeReport): void {
    const { certificate, exported, filled, written, hasEnded, closed } = report
    if (certificate !== undefined) {
      this.#certificate = new X509Certificate(certificate)
      this.#exported = exported
      this.#opened.resolve()
    }
    this.#filled = this.#filled.length === 0 ? [...filled] : [...this.#filled, ...filled]
    this.#hasEnded ||= hasEnded
    complete(this.#writes.splice(0, written))
    this.#deliver()
    if (closed === undefined) return
    this.#released.resolve()
    const error = closed === '' ? undefined : new Error(closed)
    if (this.#certificate === undefined) this.#opened.reject(error)
    this.destroy(this.#certificate === undefined ? undefined : error)
  }

  #deliver(): void {
    while (this.#filled.length > 0 && !this.destroyed) {
      if (this.#isHeld || (this.#read === undefined && !this.#isWanted)) return
      const [block = 0, bytes = 0] = this.#filled.splice(0, 2)
      const view = new Uint8Array(this.#native.memory, block * BLOCK_BYTES, bytes)
      if (this.#read !== undefined) this.#read(view)
      else this.#isWanted = this.push(Buffer.from(view))
      this.#native.free(block)
    }
    if (this.#hasEnded) this.push(null)
  }
}

function complete(writes: readonly Write[], error?: Error | null): void {
  for (const { onWritten } of writes) onWritten?.(error)
}

/** Returns the file descriptor, for which Node has no public API, or `undefined` if closed. */
function descriptorOf(socket: Socket): number | undefined {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } | null }
  return handle?.fd !== undefined && handle.fd >= 0 ? handle.fd : undefined
}
