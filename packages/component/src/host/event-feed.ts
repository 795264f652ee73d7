import type { Logger, NodeId } from '@mycelium/interface'
import type { EventWords } from '../core/event-words.ts'
import type { History, NewEvent } from '../core/history.ts'
import { isAboutTestCopy } from '../core/test-copies.ts'

/** Passes the events of this node from the parts that report them to those that keep them. */
export class EventFeed implements History {
  readonly #listeners = new Set<(event: NewEvent) => void>()
  readonly #logger: Logger
  readonly #self: NodeId

  constructor(logger: Logger, self: NodeId) {
    this.#logger = logger
    this.#self = self
  }

  record(event: NewEvent): void {
    this.#guarded(() => {
      if (isAboutTestCopy(event)) return
      for (const listener of this.#listeners) listener(event)
    })
  }

  follow(listener: (event: NewEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Records what a component's words say about one of its log events or commands, if anything. */
  tell(words: EventWords | undefined, name: string, fields: object = {}): void {
    const { history = {} } = words ?? {}
    if (!Object.hasOwn(history, name)) return
    this.#guarded(() => {
      const texts = Object.entries(fields)
        .filter(([, value]) => value !== undefined && typeof value !== 'object')
        .map(([key, value]) => [key, String(value)] as const)
      const event = history[name]?.({ ...Object.fromEntries(texts), self: this.#self })
      if (event) this.record(event)
    })
  }

  /** Returns the logger of a component, which also feeds the history, at any log level. */
  loggerFor(words: EventWords | undefined): Logger {
    if (words?.history === undefined) return this.#logger
    return {
      log: (level, event, fields) => {
        this.#logger.log(level, event, fields)
        this.tell(words, event, fields)
      },
    }
  }

  /** A malformed event must not fail the work that it tells of. */
  #guarded(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#logger.log('warn', 'an event is not recorded', { error })
    }
  }
}
