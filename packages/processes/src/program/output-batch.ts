import type { ProgramOutput } from '../core/program.ts'

type Data = Extract<ProgramOutput, { type: 'data' }>

/** Collects outputs, and joins consecutive writes to one stream. */
export class OutputBatch {
  readonly #outputs: ProgramOutput[] = []
  readonly #writes: Data[] = []

  add(output: ProgramOutput): void {
    if (output.type !== 'data' || output.stream !== this.#writes[0]?.stream) this.#joinWrites()
    if (output.type === 'data') this.#writes.push(output)
    else this.#outputs.push(output)
  }

  /** Removes and returns the outputs. Each has its own buffer. */
  take(): ProgramOutput[] {
    this.#joinWrites()
    return this.#outputs.splice(0)
  }

  #joinWrites(): void {
    const [first] = this.#writes
    if (first === undefined) return
    const bytes = new Uint8Array(this.#writes.reduce((sum, write) => sum + write.bytes.length, 0))
    for (const write of this.#writes.splice(0)) bytes.set(write.bytes, write.offset - first.offset)
    this.#outputs.push({ ...first, bytes })
  }
}
