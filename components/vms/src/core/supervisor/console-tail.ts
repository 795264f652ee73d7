/**
 * A bounded buffer of a console's last lines, without I/O. Lines are numbered from the start, so a
 * follower gets each line once and learns how many it missed.
 */

export const CONSOLE_LINES_MAX = 1_000
/** The size limit of the lines as JSON, so that they fit into one response between nodes. */
export const CONSOLE_BYTES_MAX: number = 192 * 1024

const UTF_8 = new TextEncoder()

export interface ConsolePart {
  readonly lines: readonly string[]
  /** The cursor for the next read. */
  readonly next: string
  /** The number of earlier lines that were discarded. */
  readonly missed: number
}

export class ConsoleTail {
  readonly #id: string
  readonly #lines: { readonly text: string; readonly bytes: number }[] = []
  #bytes = 0
  /** The number of the next line. */
  #end = 0

  /** @param id - unique among all consoles */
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

  /**
   * @param after - the `next` of an earlier read. If it is absent or from another console, reading
   * starts at the beginning.
   */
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
