import { FIRST_CONNECTION, STDERR, STDIN, STDOUT, WINDOW_BYTES } from '../../constants.ts'
import type { ProgramEvent, ProgramOutput, StreamId } from '../program.ts'
import { fail } from './abi.ts'
import { ByteBuffer } from './byte-buffer.ts'
import { STREAMS_MAX } from './limits.ts'
import type { HostState, Stream } from './state.ts'

/** Returns how much a program can write to a stream without waiting. */
export function roomOf(stream: Stream): number {
  return WINDOW_BYTES - (stream.writtenOffset - stream.deliveredOffset)
}

/** True if a stream gets no further input. */
export function isInputOver(stream: Stream): boolean {
  return stream.isInputEnded || stream.isReset
}

/** True if writes to a stream fail. */
export function isOutputOver(stream: Stream): boolean {
  return stream.isOutputEnded || stream.isReset
}

function hasInput({ id }: Stream): boolean {
  return id !== STDOUT && id !== STDERR
}

/** A program's standard streams and connections, which take its events and give its outputs. */
export class Streams {
  readonly #state: HostState
  readonly #emit: (output: ProgramOutput) => void

  constructor(state: HostState, emit: (output: ProgramOutput) => void) {
    this.#state = state
    this.#emit = emit
  }

  get(id: StreamId): Stream {
    return this.#state.streams.get(id) ?? fail('badf')
  }

  add(id: StreamId): Stream {
    const stream: Stream = {
      id,
      input: new ByteBuffer(),
      output: new ByteBuffer(),
      readOffset: 0,
      writtenOffset: 0,
      deliveredOffset: 0,
      isInputEnded: false,
      isOutputEnded: false,
      isClosed: false,
      isReset: false,
    }
    this.#state.streams.set(id, stream)
    return stream
  }

  apply(event: ProgramEvent): void {
    if (event.type === 'time') return
    const stream = this.#state.streams.get(event.stream)
    if (event.type === 'connect')
      return stream === undefined ? this.#connect(event.stream) : undefined
    if (stream === undefined || stream.isReset) return
    switch (event.type) {
      case 'data':
        if (!hasInput(stream)) return
        stream.input.append(event.bytes)
        if (stream.isInputEnded) this.endInput(stream)
        return
      case 'end':
        stream.isInputEnded = true
        return
      case 'reset':
        stream.isReset = true
        stream.output.keepLast(0)
        if (stream.isClosed) this.#state.streams.delete(stream.id)
        return
      case 'delivered':
        stream.deliveredOffset = Math.max(
          stream.deliveredOffset,
          Math.min(event.offset, stream.writtenOffset),
        )
        if (stream.id >= FIRST_CONNECTION)
          stream.output.keepLast(stream.writtenOffset - stream.deliveredOffset)
    }
  }

  /** Drops input that the program has read. */
  consume(stream: Stream, size: number): void {
    if (size === 0) return
    stream.input.keepLast(stream.input.size - size)
    stream.readOffset += size
    this.#report(stream, { type: 'read', stream: stream.id, offset: stream.readOffset })
  }

  /** Writes as much as the window admits, and returns that size. */
  write(stream: Stream, source: Uint8Array): number {
    const bytes = source.subarray(0, roomOf(stream))
    if (bytes.length === 0) return 0
    this.#emit({ type: 'data', stream: stream.id, offset: stream.writtenOffset, bytes })
    stream.output.append(bytes)
    stream.output.keepLast(WINDOW_BYTES)
    stream.writtenOffset += bytes.length
    return bytes.length
  }

  /** Discards the unread input, and all that follows. */
  endInput(stream: Stream): void {
    stream.isInputEnded = true
    this.consume(stream, stream.input.size)
  }

  endOutput(stream: Stream): void {
    if (stream.isOutputEnded || stream.id === STDIN) return
    stream.isOutputEnded = true
    this.#report(stream, { type: 'end', stream: stream.id, offset: stream.writtenOffset })
  }

  close(stream: Stream): void {
    if (stream.isClosed) return
    this.endInput(stream)
    this.endOutput(stream)
    stream.isClosed = true
    if (hasInput(stream)) this.#report(stream, { type: 'closed', stream: stream.id })
    if (stream.isReset) this.#state.streams.delete(stream.id)
  }

  /** Closes the connections that were not accepted, and all later ones. */
  stopListening(): void {
    this.#state.isListening = false
    for (const id of this.#state.backlog.splice(0)) this.close(this.get(id))
  }

  /** Repeats the outputs that describe each stream, after a start from a snapshot. */
  repeatOutputs(): void {
    for (const stream of this.#state.streams.values()) {
      if (stream.isReset) continue
      const { id, output, writtenOffset: offset } = stream
      this.#emit({ type: 'data', stream: id, offset: offset - output.size, bytes: output.bytes })
      this.#emit({ type: 'read', stream: id, offset: stream.readOffset })
      if (stream.isOutputEnded) this.#emit({ type: 'end', stream: id, offset })
      if (stream.isClosed && hasInput(stream)) this.#emit({ type: 'closed', stream: id })
    }
  }

  #connect(id: StreamId): void {
    const { isListening, streams, backlog } = this.#state
    const stream = this.add(id)
    if (isListening && streams.size <= STREAMS_MAX) backlog.push(id)
    else this.close(stream)
  }

  #report(stream: Stream, output: ProgramOutput): void {
    if (!stream.isReset) this.#emit(output)
  }
}
