import { appendFileSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The size at which a log file is rotated. One older file is kept. */
export const LOG_BYTES_MAX: number = 8 * 2 ** 20
const LINE_LENGTH_MAX = 300

/** The log file of one program. Write errors, such as a full disk, do not stop the program. */
export class ProgramLog {
  lastLine = ''
  readonly #path: string
  #bytes: number

  constructor(folder: string, name: string) {
    this.#path = join(folder, `${name}.log`)
    this.#bytes = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0
  }

  write(bytes: Buffer): void {
    const text = bytes.toString().trimEnd()
    if (text !== '') this.lastLine = text.slice(text.lastIndexOf('\n') + 1).slice(-LINE_LENGTH_MAX)
    try {
      if (this.#bytes + bytes.length > LOG_BYTES_MAX) {
        this.#bytes = 0
        renameSync(this.#path, `${this.#path}.1`)
      }
      appendFileSync(this.#path, bytes, { mode: 0o600 })
      this.#bytes += bytes.length
    } catch {
      // The line is lost.
    }
  }
}
