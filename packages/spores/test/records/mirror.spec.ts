import { getEventListeners } from 'node:events'
import type { KeyValueState } from '@mycelium/interface'
import { createMemoryKeyValueStates, type MemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Mirror, type MirrorDeps } from '../../src/index.ts'
import { put, remove } from '../core/state/state-kit.ts'

const PREFIX = 'a/'
const MIRROR_RETRY_MS = 500

let clock: VirtualClock
let group: MemoryKeyValueStates
let mirrors: AsyncDisposableStack
/** The events that mirrors have reported: `<key>@<revision>` or `-<key>`. */
let told: string[]

beforeEach(() => {
  clock = createVirtualClock()
  group = createMemoryKeyValueStates({ clock }, { disconnected: 'reject' })
  mirrors = new AsyncDisposableStack()
  told = []
})

afterEach(async () => {
  await mirrors.disposeAsync()
  await group.stop()
})

/** Returns the writer's state. Mirrors use the other one. */
function writer(): KeyValueState {
  const [, state] = group.states
  if (state === undefined) throw new Error('no state')
  return state
}

function reader(): KeyValueState {
  const [state] = group.states
  if (state === undefined) throw new Error('no state')
  return state
}

function mirrored(prefix = PREFIX, state: MirrorDeps['state'] = reader()): Mirror {
  const mirror = new Mirror(
    { clock, state, logger: { log: () => {} } },
    {
      prefix,
      changed: (key, current) => {
        told.push(current === undefined ? `-${key}` : `${key}@${current.modRevision}`)
      },
    },
  )
  return mirrors.use(mirror)
}

async function write(...keys: string[]): Promise<void> {
  for (const key of keys) await writer().transact({ compare: [], success: [put(key)] })
}

async function erase(key: string): Promise<void> {
  await writer().transact({ compare: [], success: [remove({ key })] })
}

/** Runs everything that is not waiting for a timer. */
async function settle(): Promise<void> {
  await clock.advance(0)
}

function take(): readonly string[] {
  return told.splice(0)
}

/** Disconnects the reader for so long that the history it needs is compacted. */
async function away(meanwhile: () => Promise<void>): Promise<void> {
  group.disconnect(0)
  await meanwhile()
  group.compact((await writer().range({ prefix: '' })).revision)
  group.connect(0)
  await settle()
}

/** Returns a state whose ranges come in pages of `limit` items. */
function paged(limit: number, between = async (): Promise<void> => {}): MirrorDeps['state'] {
  const state = reader()
  return {
    range: async (range, options) => {
      const page = await state.range(range, { ...options, limit })
      await between()
      return page
    },
    watch: (range, options) => state.watch(range, options),
  }
}

describe('a mirror', () => {
  it('reports every key under its prefix once, and then that it is in sync', async () => {
    await write('a', 'a/1', 'a/2', 'a0', 'b/1')
    const mirror = mirrored()
    let isWhole = false
    void mirror.whole.then(() => (isWhole = true))
    expect(isWhole).toBe(false)
    await mirror.whole
    expect(take()).toEqual(['a/1@2', 'a/2@3'])
  })

  it('is in sync when there are no keys', async () => {
    await mirrored().whole
    expect(take()).toEqual([])
  })

  it('reports each change under its prefix, once and in order', async () => {
    await write('a/1')
    await mirrored().whole
    take()
    await write('a/2', 'b/1', 'a/1', 'a/1')
    await erase('a/2')
    await write('a/2')
    await settle()
    expect(take()).toEqual(['a/2@2', 'a/1@4', 'a/1@5', '-a/2', 'a/2@7'])
  })

  it('misses no change during its initial read, and reports none twice', async () => {
    await write('a/1', 'a/2', 'a/3')
    let isFirst = true
    const state = paged(1, async () => {
      if (!isFirst) return
      isFirst = false
      await write('a/1', 'a/3')
      await erase('a/2')
    })
    await mirrored(PREFIX, state).whole
    await settle()
    expect(take()).toEqual(['a/1@1', 'a/2@2', 'a/3@3', 'a/1@4', 'a/3@5', '-a/2'])
  })

  it.each([PREFIX, 'p', '', '\ud7ff', 'x\u{10ffff}'])(
    'reads all pages, to the end of the prefix %j',
    async (prefix) => {
      const inside = ['1', '1\0', '2', '\uffff', '\u{10ffff}', '\u{10ffff}\u{10ffff}']
      const keys = inside.map((rest) => prefix + rest)
      await write(...keys, ...(prefix === '' ? [] : ['', '/', '~', '\ue000~'].map((x) => `o${x}`)))
      await mirrored(prefix, paged(2)).whole
      expect(take()).toEqual(keys.map((key, index) => `${key}@${index + 1}`))
    },
  )
})

describe('a mirror that has fallen behind', () => {
  it('re-reads, and reports only the differences', async () => {
    await write('a/same', 'a/changed', 'a/gone')
    await mirrored().whole
    take()
    await away(async () => {
      await write('a/changed', 'a/new')
      await erase('a/gone')
    })
    expect(take()).toEqual([])
    await clock.advance(MIRROR_RETRY_MS - 1)
    expect(take()).toEqual([])
    await clock.advance(1)
    expect(take()).toEqual(['a/changed@4', 'a/new@5', '-a/gone'])
    await write('a/after')
    await settle()
    expect(take()).toEqual(['a/after@7'])
  })

  it('re-reads when its revision is compacted between pages', async () => {
    await write('a/1', 'a/2')
    let isFirst = true
    const state = paged(1, async () => {
      if (!isFirst) return
      isFirst = false
      await write('a/3')
      group.compact(3n)
    })
    const mirror = mirrored(PREFIX, state)
    await settle()
    await clock.advance(MIRROR_RETRY_MS)
    await mirror.whole
    expect(take()).toEqual(['a/1@1', 'a/2@2', 'a/3@3'])
  })
})

describe('a mirror that cannot read', () => {
  it('retries after a delay until it succeeds, and is in sync only then', async () => {
    group.disconnect(0)
    await write('a/1')
    const mirror = mirrored()
    let isWhole = false
    void mirror.whole.then(() => (isWhole = true))
    await clock.advance(10 * MIRROR_RETRY_MS)
    expect([isWhole, take()]).toEqual([false, []])
    group.connect(0)
    await clock.advance(MIRROR_RETRY_MS)
    expect([isWhole, take()]).toEqual([true, ['a/1@1']])
  })

  it('sends one request per retry interval, and leaks nothing per attempt', async () => {
    const signals: AbortSignal[] = []
    const failing: MirrorDeps['state'] = {
      range: async (_, options) => {
        if (options?.signal) signals.push(options.signal)
        throw new Error('no')
      },
      watch: () => {
        throw new Error('no')
      },
    }
    mirrored(PREFIX, failing)
    await clock.advance(100 * MIRROR_RETRY_MS)
    expect(signals).toHaveLength(101)
    const [signal] = signals
    if (signal === undefined) throw new Error('no signal')
    expect(getEventListeners(signal, 'abort')).toHaveLength(1)
    expect(clock.pendingCount).toBe(1)
  })
})

describe('a stopped mirror', () => {
  it('reports nothing more, and leaves nothing behind', async () => {
    await write('a/1')
    const mirror = mirrored()
    await mirror.whole
    take()
    await mirror.stop()
    await mirror.stop()
    await write('a/2')
    await clock.advance(10 * MIRROR_RETRY_MS)
    expect(take()).toEqual([])
    expect(clock.pendingCount).toBe(0)
  })

  it('does not wait for the next retry', async () => {
    group.disconnect(0)
    const mirror = mirrored()
    await settle()
    expect(clock.pendingCount).toBe(1)
    await mirror.stop()
    expect(clock.pendingCount).toBe(0)
  })
})
