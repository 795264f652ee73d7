import { KeyValueUnavailableError, type Revision, WATCH_UNREAD_MAX } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  type Changes,
  WATCH_BURST_BATCHES,
  WATCH_UNREAD_BYTES_MAX,
  WatchFeed,
  type WatchPorts,
} from '../../src/client/watch-feed.ts'
import type { ChangeBatch } from '../../src/core/protocol/model.ts'

/** A growing history that a watch reads through its ports. */
class History implements WatchPorts {
  newestRevision: Revision = 0n
  /** The size of each value. */
  valueBytes = 0
  /** The maximum number of batches in one response. */
  batchesMax = 100
  readonly calls: string[] = []
  failure: Error | undefined
  #wake: (() => void)[] = []

  write(count: number): void {
    this.newestRevision += BigInt(count)
    this.wake()
  }

  wake(): void {
    for (const wake of this.#wake.splice(0)) wake()
  }

  async newest(): Promise<Revision> {
    this.calls.push('newest')
    this.#fail()
    return await Promise.resolve(this.newestRevision)
  }

  async read(from: Revision): Promise<Changes> {
    this.calls.push(`read ${from}`)
    this.#fail()
    return await Promise.resolve(this.#changes(from))
  }

  async wait(from: Revision, signal: AbortSignal): Promise<Changes> {
    this.calls.push(`wait ${from}`)
    this.#fail()
    while (this.newestRevision < from) {
      await new Promise<void>((resolve, reject) => {
        this.#wake.push(resolve)
        signal.addEventListener('abort', () => reject(signal.reason as Error))
      })
      this.#fail()
    }
    return this.#changes(from)
  }

  async pause(): Promise<void> {
    this.calls.push('pause')
    await turn()
  }

  #fail(): void {
    const { failure } = this
    this.failure = undefined
    if (failure !== undefined) throw failure
  }

  #changes(from: Revision): Changes {
    const batches: ChangeBatch[] = []
    let next = from
    for (; next <= this.newestRevision && batches.length < this.batchesMax; next++) {
      const value = new Uint8Array(this.valueBytes)
      const current = { key: 'k', value, createRevision: 1n, modRevision: next }
      batches.push({ revision: next, changes: [{ key: 'k', current }] })
    }
    return { batches, next }
  }
}

async function turn(): Promise<void> {
  await new Promise((resolve) => {
    setImmediate(resolve)
  })
}

/** Reads `count` batches and returns their revisions. */
async function read(feed: WatchFeed, count: number): Promise<readonly Revision[]> {
  const revisions: Revision[] = []
  for (let at = 0; at < count; at++) {
    const batch = await feed.read()
    if (batch !== undefined) revisions.push(batch.revision)
  }
  return revisions
}

function revisions(from: number, count: number): readonly Revision[] {
  return Array.from({ length: count }, (_, at) => BigInt(from + at))
}

/** Writes one revision per turn, so that each arrives separately. */
async function writeOneByOne(history: History, count: number): Promise<void> {
  for (let at = 0; at < count; at++) {
    history.write(1)
    await turn()
  }
}

describe('a watch from the current revision', () => {
  it('first reports its start revision, then every change', async () => {
    const history = new History()
    history.write(7)
    const feed = new WatchFeed(history, undefined)
    expect(await feed.read())?.toEqual({ revision: 7n, changes: [] })
    history.write(3)
    expect(await read(feed, 3)).toEqual([8n, 9n, 10n])
    feed.end()
  })

  it('reports its start revision even if a change arrives before the first read', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await turn()
    history.write(1)
    await turn()
    expect((await feed.read())?.changes).toEqual([])
    expect((await feed.read())?.revision).toBe(1n)
    feed.end()
  })

  it('retries until it learns the newest revision', async () => {
    const history = new History()
    history.failure = new KeyValueUnavailableError('nobody')
    const feed = new WatchFeed(history, undefined)
    expect(await feed.read())?.toEqual({ revision: 0n, changes: [] })
    expect(history.calls.slice(0, 3)).toEqual(['newest', 'pause', 'newest'])
    feed.end()
  })
})

describe('a watch from a revision', () => {
  it('reads history at the pace of its reader', async () => {
    const history = new History()
    history.write(3_000)
    const feed = new WatchFeed(history, 1n)
    await turn()
    expect(await read(feed, 99)).toEqual(revisions(1, 99))
    await turn()
    expect(history.calls).toEqual(['read 1'])
    expect(await read(feed, 3_000 - 99)).toEqual(revisions(100, 3_000 - 99))
    feed.end()
  })

  it('long-polls once it has caught up', async () => {
    const history = new History()
    history.write(2)
    const feed = new WatchFeed(history, 1n)
    await read(feed, 2)
    await turn()
    expect(history.calls).toEqual(['read 1', 'read 3', 'wait 3'])
    feed.end()
  })

  it('long-polls although other keys change between any two reads', async () => {
    const history = new History()
    history.read = (from) => turn().then(() => ({ batches: [], next: from + 1n }))
    const feed = new WatchFeed(history, 1n)
    for (let turns = 0; turns < 5; turns++) await turn()
    feed.end()
    expect(history.calls).toEqual(['wait 2'])
  })

  it('reports no progress before its start revision is reached', async () => {
    const history = new History()
    const feed = new WatchFeed(history, 100n)
    let isRead = false
    void feed.read().then(
      () => (isRead = true),
      () => {},
    )
    for (let turns = 0; turns < 5; turns++) await turn()
    expect(isRead).toBe(false)
    feed.end()
  })
})

describe('a watch with a slow reader', () => {
  const bound = `has ${WATCH_UNREAD_MAX} batches waiting; one more ends it, and says where to go on`
  it(bound, async () => {
    for (const extra of [0, 1]) {
      const history = new History()
      const feed = new WatchFeed(history, undefined)
      await feed.read()
      await writeOneByOne(history, WATCH_UNREAD_MAX + extra)
      expect(await read(feed, WATCH_UNREAD_MAX)).toEqual(revisions(1, WATCH_UNREAD_MAX))
      if (extra === 0) {
        history.write(1)
        expect((await feed.read())?.revision).toBe(BigInt(WATCH_UNREAD_MAX + 1))
        feed.end()
      } else {
        await expect(feed.read()).rejects.toMatchObject({
          code: 'ERR_KV_WATCH_SLOW',
          resumeRevision: BigInt(WATCH_UNREAD_MAX + 1),
        })
      }
    }
  })

  it('fails when its unread bytes exceed the limit', async () => {
    const history = new History()
    history.valueBytes = 1_048_576
    const fitting = Math.floor(WATCH_UNREAD_BYTES_MAX / (history.valueBytes + 2))
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    await writeOneByOne(history, fitting + 1)
    expect(await read(feed, fitting)).toEqual(revisions(1, fitting))
    await expect(feed.read()).rejects.toMatchObject({
      code: 'ERR_KV_WATCH_SLOW',
      resumeRevision: BigInt(fitting + 1),
    })
  })

  it('frees buffer space as it is read', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    await writeOneByOne(history, WATCH_UNREAD_MAX)
    await read(feed, 10)
    await writeOneByOne(history, 10)
    expect(await read(feed, WATCH_UNREAD_MAX)).toEqual(revisions(11, WATCH_UNREAD_MAX))
    feed.end()
  })

  it('returns to paced catch-up after a disconnection or a burst', async () => {
    for (const burst of [0, WATCH_BURST_BATCHES]) {
      const history = new History()
      history.batchesMax = Math.max(burst, 1)
      const feed = new WatchFeed(history, undefined)
      await feed.read()
      await turn()
      if (burst === 0) history.failure = new KeyValueUnavailableError('cut off')
      history.write(3 * WATCH_UNREAD_MAX)
      for (let turns = 0; turns < 20; turns++) await turn()
      expect(await read(feed, 3 * WATCH_UNREAD_MAX)).toEqual(revisions(1, 3 * WATCH_UNREAD_MAX))
      feed.end()
    }
  })
})

describe('ending a watch', () => {
  it('with an error delivers buffered batches first, then always throws', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    history.write(2)
    await turn()
    history.failure = new Error('compacted')
    history.wake()
    await turn()
    expect(await read(feed, 2)).toEqual([1n, 2n])
    await expect(feed.read()).rejects.toThrow('compacted')
    await expect(feed.read()).rejects.toThrow('compacted')
  })

  it('normally delivers buffered batches first, then finishes without an error', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    history.write(2)
    await turn()
    feed.end()
    expect(await read(feed, 2)).toEqual([1n, 2n])
    expect(await feed.read()).toBe(undefined)
  })

  it('by abort takes effect at once, and sends no more requests', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    history.write(2)
    await turn()
    const reason = new Error('never mind')
    feed.abort(reason)
    await expect(feed.read()).rejects.toBe(reason)
    const { length } = history.calls
    history.write(2)
    await turn()
    expect(history.calls).toHaveLength(length)
  })

  it('wakes a waiting reader, and stops a feed that nobody reads', async () => {
    const history = new History()
    const feed = new WatchFeed(history, undefined)
    await feed.read()
    const waiting = feed.read()
    feed.abort(new Error('never mind'))
    await expect(waiting).rejects.toThrow('never mind')
    history.write(10)
    const unread = new WatchFeed(history, 1n)
    await turn()
    unread.end()
    await turn()
    expect(history.calls.at(-1)).toBe('read 1')
  })
})
