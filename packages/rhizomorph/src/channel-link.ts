import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { freeBuffer } from '@mycelium/interface/bytes'
import { messageOf } from '@mycelium/interface/errors'
import { InPlaceSocket } from './in-place-socket.ts'
import { NativeSocket } from './native-socket.ts'
import { ChannelDecoder, type WireFrame } from './channel-wire.ts'

/**
 * The limit on bytes written to the stream but not yet taken by the kernel. A higher limit means
 * fewer wake-ups; a lower one delays control messages less. This minimum keeps a Unix socket at
 * full speed. A stream that drains in less than {@link UNWRITTEN_MS} gets the maximum.
 */
const UNWRITTEN_BYTES_LEAST: number = 512 * 1024
const UNWRITTEN_BYTES_MAX: number = 4 * UNWRITTEN_BYTES_LEAST
const UNWRITTEN_MS = 2

/**
 * Is told the number of frames in each read from a link. If it returns a promise, that link is not
 * read until the promise resolves.
 */
export type FramePacer = (frames: number) => Promise<void> | undefined

export interface LinkListener {
  /** Handles a frame. Its memory is reused after this returns. */
  frame(frame: WireFrame): void
  /** Called after all frames of one read have been passed to `frame`. */
  read(): void
  /** Called when the stream accepts writes again. */
  writable(): void
  /** Called once, when the stream ends or the peer sends invalid data. No I/O follows. */
  gone(why: string): void
}

const NOBODY: LinkListener = {
  frame: () => {},
  read: () => {},
  writable: () => {},
  gone: () => {},
}

/** Reads and writes frames over one Duplex, with back-pressure. */
export class ChannelLink {
  /** The display name. */
  readonly name: string
  readonly #duplex: Duplex
  readonly #decoder = new ChannelDecoder()
  readonly #paceFrames: FramePacer | undefined
  #listener: LinkListener = NOBODY
  #unwrittenBytes = 0
  #unwrittenBytesMax = UNWRITTEN_BYTES_LEAST
  /** When the write buffer last became full. */
  #fullAt = 0
  #gone = false
  readonly #closed: Promise<void>
  /** The callbacks of pending writes, whose parts the stream may still read. */
  readonly #writes = new Set<() => void>()

  /** Starts reading at once, so call {@link listen} in the same tick. */
  constructor(duplex: Duplex, name: string, paceFrames?: FramePacer) {
    this.#duplex = duplex
    this.#paceFrames = paceFrames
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
    if (duplex instanceof NativeSocket || duplex instanceof InPlaceSocket) {
      duplex.readInPlace((bytes) => this.#read(bytes))
    } else {
      duplex.on('data', (chunk: Uint8Array) => this.#read(chunk, duplex instanceof Socket))
    }
    if (duplex.destroyed) queueMicrotask(() => this.#lose(why))
  }

  /** Resolves when the stream has closed and released all written buffers. */
  get closed(): Promise<void> {
    return this.#closed
  }

  get writable(): boolean {
    return this.#unwrittenBytes < this.#unwrittenBytesMax && !this.#gone
  }

  /** Replaces the listener. */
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

  /** Writes `parts` without copying. `onWritten` releases them, exactly once, even on failure. */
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
      if (full && this.writable) this.#notifyWritable()
    }
    this.#writes.add(written)
    if (this.#duplex instanceof NativeSocket) return this.#duplex.writeInPlace(parts, written)
    const last = parts.length - 1
    parts.forEach((part, index) => {
      this.#duplex.write(part, index === last ? written : undefined)
    })
  }

  /** Notifies the listener after the whole batch of completions, so new writes are batched too. */
  #notifyWritable(): void {
    const isFast = performance.now() - this.#fullAt < UNWRITTEN_MS
    this.#unwrittenBytesMax = isFast ? UNWRITTEN_BYTES_MAX : UNWRITTEN_BYTES_LEAST
    queueMicrotask(() => {
      if (this.writable) this.#listener.writable()
    })
  }

  /** Flushes pending writes, then closes. The listener is not called again. */
  end(): void {
    this.#gone = true
    this.#duplex.end()
  }

  /** Closes immediately. The listener is not called again. */
  destroy(): void {
    this.#gone = true
    this.#duplex.destroy()
  }

  #read(chunk: Uint8Array, isOurs = false): void {
    if (this.#gone) return
    try {
      let frames = 0
      this.#decoder.push(chunk, (frame) => {
        frames++
        if (!this.#gone) this.#listener.frame(frame)
      })
      if (!this.#gone) this.#listener.read()
      const delay = this.#paceFrames?.(frames)
      if (delay !== undefined) holdUntil(delay, new WeakRef(this.#duplex))
      // A socket allocates 64 KiB for each chunk, so we can free it. Other streams may pass on
      // buffers that belong to their writer.
      if (isOurs) freeBuffer(chunk)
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

/** Stops reading a stream for a while. The delay must not keep a closed stream's buffers alive. */
function holdUntil(delay: Promise<void>, stream: WeakRef<Duplex>): void {
  const setHeld = (isHeld: boolean): void => {
    const duplex = stream.deref()
    if (duplex instanceof NativeSocket) duplex.setHeld(isHeld)
    else duplex?.[isHeld ? 'pause' : 'resume']()
  }
  setHeld(true)
  void delay.then(() => setHeld(false))
}
