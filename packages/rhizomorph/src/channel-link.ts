import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { messageOf } from '@mycelium/interface/errors'
import { NativeSocket } from './native-socket.ts'
import { ChannelDecoder, type WireFrame } from './channel-wire.ts'

/**
 * Bytes handed to the stream and not yet taken by the system. More: fewer wake-ups. Less: control
 * waits for less bulk. The least keeps a unix socket at full speed; a stream that takes all in less
 * than {@link UNWRITTEN_MS} gets more.
 */
const UNWRITTEN_BYTES_LEAST: number = 512 * 1024
const UNWRITTEN_BYTES_MAX: number = 4 * UNWRITTEN_BYTES_LEAST
const UNWRITTEN_MS = 2

export interface LinkListener {
  /** What it holds is read before this returns: it lies in memory that is used again. */
  frame(frame: WireFrame): void
  /** All frames that had come were told. */
  read(): void
  /** The stream takes more again. */
  writable(): void
  /** Once: the stream is gone, or the peer sent nonsense. Nothing more is read or written. */
  gone(why: string): void
}

const NOBODY: LinkListener = {
  frame: () => {},
  read: () => {},
  writable: () => {},
  gone: () => {},
}

/** Frames over one Duplex, with its back-pressure. */
export class ChannelLink {
  /** For people. */
  readonly name: string
  readonly #duplex: Duplex
  readonly #decoder = new ChannelDecoder()
  #listener: LinkListener = NOBODY
  #unwrittenBytes = 0
  #unwrittenBytesMax = UNWRITTEN_BYTES_LEAST
  /** When it was full the last time. */
  #fullAt = 0
  #gone = false
  readonly #closed: Promise<void>
  /** Writes whose parts may still be read. */
  readonly #writes = new Set<() => void>()

  /** Begins to read at once: call {@link listen} in the same turn. */
  constructor(duplex: Duplex, name: string) {
    this.#duplex = duplex
    this.name = name
    this.#closed = new Promise((resolve) => {
      if (duplex.closed) resolve()
      else duplex.once('close', resolve)
    })
    void this.#closed.then(() => {
      for (const written of [...this.#writes]) written()
    })
    let why = 'the connection was closed'
    duplex.on('error', (error) => {
      why = error.message
    })
    duplex.on('close', () => this.#lose(why))
    duplex.on('end', () => {
      this.#lose('the peer closed the connection')
      duplex.destroy()
    })
    if (duplex instanceof NativeSocket) duplex.readInPlace((bytes) => this.#read(bytes))
    else duplex.on('data', (chunk: Uint8Array) => this.#read(chunk))
    if (duplex.destroyed) queueMicrotask(() => this.#lose(why))
  }

  /** Settles when the stream has let go of everything that was written to it. */
  get closed(): Promise<void> {
    return this.#closed
  }

  get writable(): boolean {
    return this.#unwrittenBytes < this.#unwrittenBytesMax && !this.#gone
  }

  /** From now on another listener is told. */
  listen(listener: LinkListener): void {
    this.#listener = listener
  }

  /** Several writes until {@link uncork} go out with one system call. */
  cork(): void {
    this.#duplex.cork()
  }

  uncork(): void {
    this.#duplex.uncork()
  }

  /** `parts` are read in place until `onWritten` is called, once, whatever becomes of the link. */
  write(parts: readonly Uint8Array[], onWritten: () => void = () => {}): void {
    let bytes = 0
    for (const part of parts) bytes += part.byteLength
    const wasWritable = this.writable
    this.#unwrittenBytes += bytes
    if (wasWritable && !this.writable) this.#fullAt = performance.now()
    const written = (): void => {
      if (!this.#writes.delete(written)) return
      const full = !this.writable
      this.#unwrittenBytes -= bytes
      onWritten()
      if (full && this.writable) this.#tellWritable()
    }
    this.#writes.add(written)
    if (this.#duplex instanceof NativeSocket) return this.#duplex.writeInPlace(parts, written)
    const last = parts.length - 1
    parts.forEach((part, index) => {
      this.#duplex.write(part, index === last ? written : undefined)
    })
  }

  /** After all writes that are told of together: what follows them goes out together too. */
  #tellWritable(): void {
    const isFast = performance.now() - this.#fullAt < UNWRITTEN_MS
    this.#unwrittenBytesMax = isFast ? UNWRITTEN_BYTES_MAX : UNWRITTEN_BYTES_LEAST
    queueMicrotask(() => {
      if (this.writable) this.#listener.writable()
    })
  }

  /** Writes what is under way, then closes. The listener hears nothing more. */
  end(): void {
    this.#gone = true
    this.#duplex.end()
  }

  /** At once. The listener hears nothing more. */
  destroy(): void {
    this.#gone = true
    this.#duplex.destroy()
  }

  #read(chunk: Uint8Array): void {
    if (this.#gone) return
    try {
      this.#decoder.push(chunk, (frame) => {
        if (!this.#gone) this.#listener.frame(frame)
      })
      if (!this.#gone) this.#listener.read()
      // A socket reads each chunk into memory of its own, 64 KiB; other streams may pass on what
      // was written to them.
      if (this.#duplex instanceof Socket) giveBack(chunk)
    } catch (error) {
      this.#lose(messageOf(error))
      this.#duplex.destroy()
    }
  }

  #lose(why: string): void {
    if (this.#gone) return
    this.#gone = true
    this.#listener.gone(why)
  }
}

/** At once, not when the garbage collector comes: see `bench channel`. `bytes` is empty then. */
function giveBack(bytes: Uint8Array): void {
  const { buffer, byteLength } = bytes
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}
