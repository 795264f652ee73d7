/** Tests the errors for invalid arguments and for calls in the wrong order. */
import { once } from 'node:events'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { afterEach, describe, expect, it } from 'vitest'
import {
  adoptRegion,
  STANDBYS_MAX,
  CHUNK_BYTES_MAX,
  createStandby,
  createBoottimeClock,
  createPrimary,
  createRegion,
  type RamPrimaryInit,
  type Region,
} from '../src/index.ts'
import {
  bringInSync,
  channelPair,
  connect,
  makeStandby,
  PAGE,
  replicate,
  startPrimary,
} from './kit/cluster.ts'

const BYTES = 16 * PAGE
const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const side of open.splice(0).reverse()) await side[Symbol.asyncDispose]()
})
const keep = <Side extends AsyncDisposable>(side: Side): Side => {
  open.push(side)
  return side
}

describe('a region', () => {
  it('must have a size that is a positive multiple of the page size, within a limit', () => {
    for (const bytes of [0, -PAGE, 1, PAGE - 1, PAGE + 1, 1.5 * PAGE, NaN, Infinity, 2 ** 53]) {
      expect(() => createRegion({ bytes })).toThrow(RangeError)
      expect(() => createRegion({ bytes })).toThrow(
        new RegExp(`^bytes must be a positive multiple of \\d+, got ${bytes}$`),
      )
    }
    const tooLarge = 2 ** 41 + PAGE
    expect(() => createRegion({ bytes: tooLarge })).toThrow(
      new RangeError(`bytes must be at most ${2 ** 41}, got ${tooLarge}`),
    )
    expect(() => createRegion({ bytes: '4096' as unknown as number })).toThrow(RangeError)
  })

  it('can be adopted from a file that is long enough, and only then', () => {
    using region = createRegion({ bytes: BYTES })
    using same = adoptRegion({ fd: region.fd, bytes: BYTES })
    region.buffer[5] = 7
    expect(same.buffer[5]).toBe(7)
    expect(() => adoptRegion({ fd: region.fd, bytes: BYTES + PAGE })).toThrow()
    expect(() => adoptRegion({ fd: -1, bytes: BYTES })).toThrow()
    expect(() => adoptRegion({ fd: region.fd, bytes: 5 })).toThrow(/^bytes must be/)
  })

  it('is unusable once closed', async () => {
    const region = createRegion({ bytes: BYTES })
    const { buffer } = region
    region.close()
    region.close()
    expect(buffer).toHaveLength(0)
    const closed = expect.objectContaining({ code: 'ERR_RAM_CLOSED' })
    expect(() => region.buffer).toThrow(closed)
    expect(() => region.fd).toThrow(closed)
    expect(() => region.hashPages()).toThrow(closed)
    expect(() => createStandby({ region })).toThrow(closed)
    expect(() => createPrimary({ region, clock: createBoottimeClock() })).toThrow(closed)
  })

  it('must come from createRegion or adoptRegion', () => {
    const region = { bytes: BYTES, buffer: new Uint8Array(BYTES) } as unknown as Region
    const text = 'region must come from createRegion or adoptRegion'
    expect(() => createStandby({ region })).toThrow(new TypeError(text))
    expect(() => createPrimary({ region, clock: createBoottimeClock() })).toThrow(
      new TypeError(text),
    )
  })
})

describe('a primary', () => {
  it('names the invalid argument and its value', () => {
    using region = createRegion({ bytes: BYTES })
    const clock = createBoottimeClock()
    const wrong: readonly (readonly [unknown, new (text: string) => Error, string])[] = [
      [{ fencing: 1 }, TypeError, 'fencing must be a bigint, got 1'],
      [{ fencing: -1n }, RangeError, 'fencing must be 0..2^64-1, got -1'],
      [{ fencing: 2n ** 64n }, RangeError, `fencing must be 0..2^64-1, got ${2n ** 64n}`],
      [
        { tier: 'fast' },
        RangeError,
        'tier must be one of async, sync, log, hash, shadow, got fast',
      ],
      [{ compression: 'gzip' }, RangeError, 'compression must be one of none, lz4, zstd, got gzip'],
      [{ name: 5 }, TypeError, 'name must be a string, got 5'],
      [{ writer: { pid: 0 } }, RangeError, 'writer.pid must be the number of a process, got 0'],
      [
        { writer: { pid: 1, method: 'magic' } },
        RangeError,
        'writer.method must be one of inject, shim, got magic',
      ],
    ]
    for (const [init, ErrorClass, text] of wrong) {
      const make = (): unknown => createPrimary({ region, clock }, init as RamPrimaryInit)
      expect(make).toThrow(new ErrorClass(text))
    }
    expect(() => createPrimary({ region, clock }, { fencing: 2n ** 64n - 1n })).not.toThrow()
    expect(() => createStandby({ region }, { name: 5 as unknown as string })).toThrow(
      new TypeError('name must be a string, got 5'),
    )
  })

  it('reports when another process cannot be tracked', async () => {
    using region = createRegion({ bytes: BYTES })
    const deps = { region, clock: createBoottimeClock() }
    const primary = createPrimary(deps, { writer: { pid: 2 ** 22 }, tier: 'async' })
    await expect(primary.start()).rejects.toMatchObject({
      code: 'ERR_RAM_MEMORY',
      message: expect.stringMatching(/^the region cannot be tracked: .+/),
    })
    await primary.stop()
  })

  it('accepts each standby once, and at most sixteen', async () => {
    const { primary } = keep(await startPrimary(BYTES))
    for (let index = 0; index < STANDBYS_MAX; index++)
      primary.attach(channelPair(`b${index}`).opener)
    expect(() => primary.attach(channelPair('one more').opener)).toThrow(
      new RangeError(`channel must be one of at most ${STANDBYS_MAX}`),
    )
    expect(() => primary.attach(channelPair('b3').opener)).toThrow(
      new RangeError('channel of b3 is attached already'),
    )
    await primary.detach('b3' as NodeId)
    primary.attach(channelPair('one more').opener)
    expect(primary.standbys()).toHaveLength(STANDBYS_MAX)
    await primary.detach('nobody' as NodeId)
  })

  it('allows one checkpoint at a time, and no step after it is sealed or abandoned', async () => {
    const { primary } = keep(await startPrimary(BYTES))
    const epoch = await primary.beginEpoch()
    const order = { code: 'ERR_RAM_ORDER' }
    await expect(primary.beginEpoch()).rejects.toMatchObject(order)
    await expect(primary.checkpoint()).rejects.toMatchObject(order)
    expect(await primary.precopy()).toBe(0)
    await epoch.capture()
    await epoch.captureTail()
    const { name } = await epoch.seal()
    expect(name).toEqual({ fencing: 1n, counter: 1 })
    await expect(epoch.capture()).rejects.toMatchObject(order)
    await expect(epoch.hash()).rejects.toMatchObject(order)
    await expect(epoch.seal()).rejects.toMatchObject(order)
    const given = await primary.beginEpoch()
    epoch.abandon() // This does not affect the next checkpoint.
    await expect(primary.beginEpoch()).rejects.toMatchObject(order)
    given.abandon()
    await expect(given.seal()).rejects.toMatchObject(order)
    expect((await primary.checkpoint()).name.counter).toBe(2)
  })

  it('rejects when its start is aborted', async () => {
    using region = createRegion({ bytes: BYTES })
    const primary = createPrimary({ region, clock: createBoottimeClock() })
    const reason = new Error('not wanted any more')
    await expect(primary.start({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
    await primary.stop()
  })

  it('gives up a checkpoint at an abort, and the next one has its pages', async () => {
    const side = keep(await startPrimary(BYTES))
    const mayAcknowledge = Promise.withResolvers<void>()
    let held: Promise<void> | undefined
    const other = keep(makeStandby('b', BYTES, { onApplied: () => held }))
    await connect(side, other)
    await bringInSync(side)
    held = mayAcknowledge.promise
    await side.primary.checkpoint()
    side.region.buffer[0] = 7
    const stop = new AbortController()
    const waiting = side.primary.checkpoint({ signal: stop.signal })
    stop.abort(new Error('enough'))
    await expect(waiting).rejects.toThrow('enough')
    mayAcknowledge.resolve()
    await replicate(side)
    expect(other.region.buffer[0]).toBe(7)
  })

  it('refuses the promise of a channel, and warns of a closed region', async () => {
    const { primary, region } = keep(await startPrimary(BYTES))
    const promise = Promise.resolve(channelPair('b').opener) as unknown as BulkChannel
    expect(() => primary.attach(promise)).toThrow('is an await missing?')
    region.close()
    const warned = once(process, 'warning')
    await primary.checkpoint()
    expect(await warned).toMatchObject([{ message: expect.stringContaining('a closed region') }])
  })

  it('can be started repeatedly without effect', async () => {
    const { primary } = keep(await startPrimary(BYTES))
    await Promise.all([primary.start(), primary.start()])
    expect(primary.tracker.tier).toBeTypeOf('string')
  })
})

describe('a channel', () => {
  it('must accept messages as long as a chunk', async () => {
    const pairOf = (messageBytesMax: number): readonly [BulkChannel, BulkChannel] => {
      const pair = createMemoryChannelPair({ bufferBytesMax: 2 ** 24, messageBytesMax })
      return [pair.opener, pair.acceptor]
    }
    const { primary } = keep(await startPrimary(BYTES))
    const { standby } = keep(makeStandby('b', BYTES))
    const [opener, acceptor] = pairOf(CHUNK_BYTES_MAX - 1)
    const text = 'channel must take messages of 1048576 bytes, got 1048575'
    expect(() => primary.attach(opener)).toThrow(new RangeError(text))
    await expect(standby.attach(acceptor)).rejects.toThrow(new RangeError(text))
    const [enough, enoughToo] = pairOf(CHUNK_BYTES_MAX)
    primary.attach(enough)
    await standby.attach(enoughToo)
  })

  it('is closed when another replaces it, even immediately', async () => {
    const { standby } = keep(makeStandby('b', BYTES))
    const pairs = [1, 2, 3].map(() => channelPair('b'))
    await Promise.all(pairs.map((pair) => standby.attach(pair.acceptor)))
    expect(pairs.map((pair) => pair.acceptor.state)).toEqual(['closed', 'closed', 'open'])
  })
})

describe('regions that do not match', () => {
  it('are detected by size and by name', async () => {
    const cases = [
      {
        bytes: BYTES + PAGE,
        name: 'region',
        message: `b holds a region of ${BYTES + PAGE} bytes, not ${BYTES}`,
      },
      { bytes: BYTES, name: 'other', message: 'b has another region' },
    ]
    for (const { bytes, name, message } of cases) {
      const { primary } = keep(await startPrimary(BYTES))
      const { standby } = keep(makeStandby('b', bytes, { name }))
      const lost = new Promise<Error>((resolve) => {
        primary.addEventListener('backup:lost', ({ detail }) => {
          resolve(detail.reason)
        })
      })
      const pair = channelPair('b')
      primary.attach(pair.opener)
      await standby.attach(pair.acceptor)
      expect(await lost).toMatchObject({ code: 'ERR_RAM_REGION', message })
      expect(standby.applied).toBeUndefined()
    }
  })
})
