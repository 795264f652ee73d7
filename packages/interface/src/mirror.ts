/** Reads and follows the keys under a prefix of a shared state. */
import { checkFactory, checkType } from './arguments.ts'
import type { AbortOptions, Clock, Defaulted, Logger, Revision } from './base.ts'
import { keyRangeAfter } from './key-range.ts'
import type { KeyRange, KeyValue, KeyValueState, ReadOptions } from './key-value-state.ts'
import { pause, withClock } from './system.ts'

/** The delay before a mirror retries a failed read. */
const RETRY_MS = 500

export interface MirrorDeps {
  readonly clock: Clock
  readonly state: Pick<KeyValueState, 'range' | 'watch'>
  readonly logger: Logger
}

export interface MirrorInit {
  readonly prefix: string
  /**
   * Whether it reports the keys of any one replica while its first read finds no majority. They may
   * be as old as that replica's absence, and do not resolve {@link Mirror.whole}.
   *
   * @default false
   */
  readonly acceptsStale?: boolean | undefined
  /** Called when a key changes or is deleted, and at the start for every existing key. */
  changed(key: string, current: KeyValue | undefined): void
}

/**
 * Reads a prefix and then watches it. After a failure, or when it falls too far behind, it reads
 * again and reports only the differences. It starts at once and runs until `stop`.
 */
export class Mirror implements AsyncDisposable {
  readonly #deps: MirrorDeps
  readonly #init: MirrorInit
  /** The last known modification revision of each key. */
  readonly #known = new Map<string, Revision>()
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  readonly #read = Promise.withResolvers<void>()

  constructor(deps: Defaulted<MirrorDeps>, init: MirrorInit) {
    const shape = { prefix: 'string', acceptsStale: 'boolean?', changed: 'function' } as const
    checkFactory('new Mirror', [deps, { state: 'object', logger: ['log'] }], [init, shape])
    this.#deps = withClock(deps)
    this.#init = init
    this.#running = this.#run()
  }

  /** Resolves when the initial keys have all been reported. */
  get whole(): Promise<void> {
    return this.#read.promise
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error('the mirror has stopped'))
    await this.#running
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { signal } = this.#stopped
    let mayReadStale = this.#init.acceptsStale === true
    while (!signal.aborted) {
      try {
        const revision = await this.#readAll({ signal })
        mayReadStale = false
        this.#read.resolve()
        await this.#follow(revision + 1n, signal)
      } catch (error) {
        if (signal.aborted) return
        const { prefix } = this.#init
        this.#deps.logger.log('debug', 'a mirror failed and reads again', {
          prefix,
          error: String(error),
        })
        // If no replica answers either, the next round tries both again.
        if (mayReadStale) await this.#readAll({ signal, consistency: 'stale' }).catch(() => {})
        await pause(RETRY_MS, signal, this.#deps.clock)
      }
    }
  }

  async #readAll(options: ReadOptions): Promise<Revision> {
    const seen = new Set<string>()
    let revision: Revision | undefined
    for (let range: KeyRange = { prefix: this.#init.prefix }; ;) {
      // Read all pages at one revision.
      const page = await this.#deps.state.range(range, {
        ...options,
        ...(revision !== undefined && { revision }),
      })
      revision ??= page.revision
      for (const item of page.items) {
        seen.add(item.key)
        this.#tell(item.key, item)
      }
      const last = page.items.at(-1)
      if (!page.more || last === undefined) break
      range = keyRangeAfter(range, last.key)
    }
    for (const key of [...this.#known.keys()]) if (!seen.has(key)) this.#tell(key, undefined)
    return revision
  }

  async #follow(from: Revision, signal: AbortSignal): Promise<void> {
    const { prefix } = this.#init
    for await (const { changes } of this.#deps.state.watch({ prefix }, { from, signal })) {
      for (const { key, current } of changes) this.#tell(key, current)
    }
  }

  #tell(key: string, current: KeyValue | undefined): void {
    if (this.#known.get(key) === current?.modRevision) return
    if (current === undefined) this.#known.delete(key)
    else this.#known.set(key, current.modRevision)
    this.#init.changed(key, current)
  }
}

/** Reads all items under a prefix, page by page. Rejects as {@link KeyValueState.range} does. */
export async function readPrefix(
  state: Pick<KeyValueState, 'range'>,
  prefix: string,
  options: AbortOptions = {},
): Promise<KeyValue[]> {
  checkType('state', state, ['range'])
  const all: KeyValue[] = []
  for (let range: KeyRange = { prefix }; ;) {
    const { items, more } = await state.range(range, options)
    all.push(...items)
    const last = items.at(-1)
    if (!more || last === undefined) return all
    range = keyRangeAfter(range, last.key)
  }
}
