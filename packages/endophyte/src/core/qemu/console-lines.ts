/** The maximum length of a console line. Longer lines are split. */
export const CONSOLE_LINE_BYTES_MAX = 4_096

const NEWLINE = 0x0a

/**
 * Splits console output into lines, without their endings (CR LF from a serial port). Invalid UTF-8
 * becomes U+FFFD, since a guest may print anything.
 */
export class ConsoleLines {
  readonly #decoder = new TextDecoder('utf-8')
  readonly #line = new Uint8Array(CONSOLE_LINE_BYTES_MAX)
  #length = 0

  /** Adds bytes, and returns the lines that they complete. */
  push(bytes: Uint8Array): string[] {
    const lines: string[] = []
    for (const byte of bytes) {
      if (byte !== NEWLINE) this.#line[this.#length++] = byte
      if (byte === NEWLINE || this.#length === CONSOLE_LINE_BYTES_MAX) lines.push(this.#take())
    }
    return lines
  }

  #take(): string {
    const text = this.#decoder.decode(this.#line.subarray(0, this.#length))
    this.#length = 0
    return text.replace(/\r+$/, '')
  }
}
