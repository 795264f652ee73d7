import { createWriteStream, type WriteStream } from 'node:fs'
import type { HostEvent } from '../internal/host-protocol.ts'

/** The limit on bytes queued for a slow disk. Further events are dropped and counted. */
export const WAITING_BYTES_MAX = 4 * 1024 * 1024

/** Logs all host events as JSON lines. A write error does not stop the demo. */
export class EventLog {
  readonly #stream: WriteStream
  #isBroken = false
  #dropped = 0

  /** @param onFailure - called once with a message if the file can no longer be written */
  constructor(path: string, onFailure: (line: string) => void) {
    this.#stream = createWriteStream(path, { flags: 'w', mode: 0o600 })
    this.#stream.on('error', (error) => {
      if (this.#isBroken) return
      this.#isBroken = true
      onFailure(`the log ${path} ends here, the demo goes on: ${error.message}`)
    })
  }

  write(host: string, event: HostEvent): void {
    if (this.#isBroken) return
    if (this.#stream.writableLength > WAITING_BYTES_MAX) {
      this.#dropped++
      return
    }
    this.#stream.write(`${JSON.stringify({ host, ...event }, withBigints)}\n`)
  }

  async close(): Promise<void> {
    if (this.#isBroken) return
    if (this.#dropped > 0) this.#stream.write(`${JSON.stringify({ dropped: this.#dropped })}\n`)
    await new Promise<void>((resolve) => {
      this.#stream.once('error', () => {
        resolve()
      })
      this.#stream.end(() => {
        resolve()
      })
    })
  }
}

function withBigints(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value
}
