/** Splits the engine's output streams into stdout and stderr, and into lines. */
import { EngineRefusedError } from '../../errors.ts'

export interface OutputPiece {
  readonly stream: 'stdout' | 'stderr'
  readonly bytes: Uint8Array
}

/** A frame header is the stream number, three zero bytes and a big-endian length. */
const HEADER_BYTES = 8
/** The maximum line length. Longer lines are split into pieces of this size. */
export const LINE_BYTES_MAX = 65_536

/** Demultiplexes the output of a container without a terminal. It buffers at most one header. */
export class OutputDemultiplexer {
  readonly #header = new Uint8Array(HEADER_BYTES)
  #headerBytes = 0
  #restBytes = 0

  push(chunk: Uint8Array): OutputPiece[] {
    const pieces: OutputPiece[] = []
    for (let at = 0; at < chunk.length;) {
      const bytes = chunk.subarray(at, at + (this.#restBytes || HEADER_BYTES - this.#headerBytes))
      at += bytes.length
      if (this.#restBytes > 0) {
        this.#restBytes -= bytes.length
        pieces.push({ stream: this.#header[0] === 1 ? 'stdout' : 'stderr', bytes })
        continue
      }
      this.#header.set(bytes, this.#headerBytes)
      this.#headerBytes = (this.#headerBytes + bytes.length) % HEADER_BYTES
      if (this.#headerBytes > 0) continue
      const view = new DataView(this.#header.buffer)
      if (view.getUint32(0, true) > 3)
        throw new EngineRefusedError("the engine's output is garbled")
      this.#restBytes = view.getUint32(4)
    }
    return pieces
  }
}

/** Splits UTF-8 bytes into lines, without their line feeds. */
export class LineReader {
  readonly #line = new Uint8Array(LINE_BYTES_MAX)
  readonly #decoder = new TextDecoder()
  #bytes = 0

  push(chunk: Uint8Array): string[] {
    const lines: string[] = []
    for (const byte of chunk) {
      if (byte === 0x0a || this.#bytes === LINE_BYTES_MAX) lines.push(this.#take())
      if (byte !== 0x0a) this.#line[this.#bytes++] = byte
    }
    return lines
  }

  /** Returns the last line if it has no line feed. */
  end(): string[] {
    return this.#bytes === 0 ? [] : [this.#take()]
  }

  #take(): string {
    const line = this.#decoder.decode(this.#line.subarray(0, this.#bytes))
    this.#bytes = 0
    return line
  }
}
