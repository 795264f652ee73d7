import type { OpenContent } from '../core/model/project-source.ts'
import type { CallerMessage, DaemonMessage } from './messages.ts'

/** Answers the daemon's requests for the contents of a project's files. */
export class ContentServer {
  readonly #open: OpenContent
  readonly #readings = new Map<number, AsyncIterator<Uint8Array>>()

  constructor(open: OpenContent) {
    this.#open = open
  }

  /** Returns undefined for a message that needs no answer. */
  async answer(said: DaemonMessage | Uint8Array): Promise<CallerMessage | Uint8Array | undefined> {
    if (!('id' in said)) return undefined
    const begun = this.#readings.get(said.id)
    if (said.type === 'close') {
      await begun?.return?.()
      this.#readings.delete(said.id)
      return undefined
    }
    const reading = begun ?? this.#open(said.content)[Symbol.asyncIterator]()
    this.#readings.set(said.id, reading)
    const next = await reading.next()
    return next.done ? { type: 'end' } : next.value
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const reading of this.#readings.values()) await reading.return?.()
  }
}
