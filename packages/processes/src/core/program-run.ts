import { FIRST_CONNECTION, WINDOW_BYTES } from '../constants.ts'
import type { ProcessExit } from './log-entry.ts'
import type { OutputChunk } from './messages.ts'
import { OffsetBuffer } from './offset-buffer.ts'
import type { ProgramOutput, ProgramProgress, StreamId } from './program.ts'

/** What a program has done with one stream. */
interface StreamRecord {
  written: OffsetBuffer
  isEnded: boolean
  readBytes: number
  isClosed: boolean
}

/** What a replica knows of its program since that was last started or restored. */
export class ProgramRun {
  readonly id: number
  readonly #start: number
  readonly #streams = new Map<StreamId, StreamRecord>()
  #progress: ProgramProgress | undefined
  exit: ProcessExit | undefined

  /** @param start - the position of the snapshot from which it runs */
  constructor(id: number, start: number) {
    this.id = id
    this.#start = start
  }

  /** The latest report, or `undefined` while the program is being loaded. */
  get progress(): ProgramProgress | undefined {
    return this.#progress
  }

  /** The number of inputs that the program has taken since the process began. */
  get position(): number {
    return this.#start + (this.#progress?.takenCount ?? 0)
  }

  /** Returns true if the program has taken that many inputs, and waits for another. */
  waitsAt(position: number): boolean {
    return this.#progress?.isWaiting === true && this.position === position && !this.exit
  }

  streamOf(stream: StreamId): StreamRecord {
    const record = this.#streams.get(stream) ?? {
      written: new OffsetBuffer(),
      isEnded: false,
      readBytes: 0,
      isClosed: false,
    }
    this.#streams.set(stream, record)
    return record
  }

  /** Returns retained output from an offset, or from the nearest offset that the run has. */
  chunkOf(stream: StreamId, from: number, bytesMax: number): OutputChunk {
    const { written, isEnded } = this.streamOf(stream)
    const offset = Math.min(Math.max(from, written.start), written.end)
    const bytes = written.view(offset, offset + bytesMax)
    const isLast = offset + bytes.length === written.end
    return { offset, bytes, isEnded: isLast && (isEnded || this.exit !== undefined) }
  }

  forget(stream: StreamId): void {
    this.#streams.delete(stream)
  }

  /** Records a report, without the outputs of connections that are no longer `open`. */
  record(progress: ProgramProgress, open: { has(stream: StreamId): boolean }): void {
    this.#progress = { ...progress, outputs: [] }
    for (const output of progress.outputs) {
      if (output.type === 'exit') this.exit = { code: output.code, trap: output.trap }
      else if (output.stream < FIRST_CONNECTION || open.has(output.stream)) this.#add(output)
    }
  }

  #add(output: Exclude<ProgramOutput, { type: 'exit' }>): void {
    const record = this.streamOf(output.stream)
    switch (output.type) {
      case 'data':
        // After a snapshot, a stream begins with what the program has retained.
        if (output.offset !== record.written.end) record.written = new OffsetBuffer(output.offset)
        record.written.append(output.bytes)
        record.written.dropBefore(record.written.end - WINDOW_BYTES)
        break
      case 'end':
        record.isEnded = true
        break
      case 'closed':
        record.isClosed = true
        break
      case 'read':
        record.readBytes = output.offset
    }
  }
}
