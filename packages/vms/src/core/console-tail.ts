/**
 * The last lines of a console, without I/O. They are numbered from its first one on: whoever reads
 * on gets each once, and learns how many came and went meanwhile.
 */

export const CONSOLE_LINES_MAX = 1_000
/** As JSON: with what is around them they fit into one answer from node to node. */
export const CONSOLE_BYTES_MAX: number = 192 * 1024

const UTF_8 = new TextEncoder()

export interface ConsolePart {
  readonly lines: readonly string[]
  /** With which to read on. */
  readonly next: string
  /** Lines before these that are not kept any more. */
  readonly missed: number
}

export class ConsoleTail {
  readonly #id: string
  readonly #lines: { readonly text: string; readonly bytes: number }[] = []
  #bytes = 0
  /** Number of the line after the last. */
  #end = 0

  /** @param id - no other console has it */
  constructor(id: string) {
    this.#id = id
  }

  push(lines: readonly string[]): void {
    for (const text of lines) {
      const bytes = UTF_8.encode(JSON.stringify(text)).length + 1
      this.#lines.push({ text, bytes })
      this.#bytes += bytes
    }
    this.#end += lines.length
    while (this.#lines.length > CONSOLE_LINES_MAX || this.#bytes > CONSOLE_BYTES_MAX) {
      this.#bytes -= this.#lines.shift()?.bytes ?? 0
    }
  }

  /** @param after - `next` of what was read before; of another console, or none: from the start */
  read(after = ''): ConsolePart {
    const [, id, number] = /^(\w+)\.(\d+)$/.exec(after) ?? []
    const first = this.#end - this.#lines.length
    const from = id === this.#id ? Math.min(Number(number), this.#end) : 0
    return {
      lines: this.#lines.slice(Math.max(0, from - first)).map(({ text }) => text),
      next: `${this.#id}.${this.#end}`,
      missed: Math.max(0, first - from),
    }
  }
}
