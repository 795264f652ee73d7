import type { AbortOptions, BulkChannel, BulkChannelProvider } from '@mycelium/interface'

/** Accepts channels from several providers as if they were one. It cannot open channels. */
export class MergedChannels implements BulkChannelProvider {
  readonly #providers: readonly BulkChannelProvider[]

  constructor(providers: readonly BulkChannelProvider[]) {
    this.#providers = providers
  }

  open(): never {
    throw new TypeError('merged channels only accept: open a channel at its own provider')
  }

  /** Starts listening on all providers at once. */
  accept(prefix: string, options?: AbortOptions): AsyncIterable<BulkChannel> {
    return merge(this.#providers.map((one) => one.accept(prefix, options)[Symbol.asyncIterator]()))
  }
}

type Source = AsyncIterator<BulkChannel>

async function* merge(sources: readonly Source[]): AsyncGenerator<BulkChannel, void, undefined> {
  const take = async (source: Source) => ({ source, result: await source.next() })
  const waiting = new Map(sources.map((source) => [source, take(source)]))
  try {
    while (waiting.size > 0) {
      const { source, result } = await Promise.race(waiting.values())
      if (result.done === true) waiting.delete(source)
      else {
        waiting.set(source, take(source))
        yield result.value
      }
    }
  } finally {
    for (const one of waiting.values()) one.catch(() => {}) // the same signal ends them
    for (const source of sources) void source.return?.()
  }
}
