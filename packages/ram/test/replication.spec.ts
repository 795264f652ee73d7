import { randomFillSync } from 'node:crypto'
import { afterEach, describe, expect, it } from 'vitest'
import { HEAD_BYTES } from '../src/constants.ts'
import type { AppliedEpoch, EpochAttachment } from '../src/index.ts'
import { createPrimary, createBoottimeClock, JOIN_PAGES_MAX } from '../src/index.ts'
import {
  type StandbySide,
  bringInSync,
  channelPair,
  connect,
  firstDifference,
  makeStandby,
  nextEvent,
  PAGE,
  type PrimarySide,
  replicate,
  stampPages,
  startPrimary,
} from './kit/cluster.ts'

const BYTES = 256 * PAGE
/** This is too large for a joining checkpoint, so the standby is first filled in the background. */
const LARGE = 2 * JOIN_PAGES_MAX * PAGE

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const side of open.splice(0).reverse()) await side[Symbol.asyncDispose]()
})
const keep = <Side extends AsyncDisposable>(side: Side): Side => {
  open.push(side)
  return side
}
const primaryOf = async (...args: Parameters<typeof startPrimary>): Promise<PrimarySide> =>
  keep(await startPrimary(...args))
const standbyOf = (...args: Parameters<typeof makeStandby>): StandbySide =>
  keep(makeStandby(...args))

async function expectSame(one: PrimarySide | StandbySide, other: StandbySide): Promise<void> {
  expect(firstDifference(one.region.buffer, other.region.buffer)).toBeUndefined()
  const hashes = await other.region.hashPages()
  expect(Buffer.compare(hashes, other.standby.hashes()), 'the table of hashes').toBe(0)
}

describe('a standby', () => {
  it('joins with the first checkpoint, and holds each one that is acknowledged', async () => {
    const side = await primaryOf(BYTES)
    stampPages(side.region, 0, 100)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    await expectSame(side, other)
    for (let round = 2; round < 10; round++) {
      stampPages(side.region, round * 3, round, round)
      side.region.buffer.fill(0, 0, round * 100)
      const { name, by } = await replicate(side)
      expect(by).toEqual(['b'])
      expect(other.standby.applied?.name).toEqual(name)
      await expectSame(side, other)
    }
    const { pages, epochs } = side.primary.stats()
    expect(pages.words + pages.raw + pages.zero).toBeGreaterThan(100)
    expect(epochs).toBeGreaterThan(8)
  })

  it("keeps the checkpoint's image while the writer continues", async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    stampPages(side.region, 0, 200)
    await bringInSync(side)
    stampPages(side.region, 0, 200, 2)
    const moment = side.region.buffer.slice()
    const { acknowledged, dirtyPages } = await side.primary.checkpoint()
    stampPages(side.region, 0, 200, 3)
    await acknowledged
    expect(dirtyPages).toBeGreaterThanOrEqual(200)
    expect(firstDifference(moment, other.region.buffer)).toBeUndefined()
  })

  it('that is not usable applies checkpoints, but is not counted as holding them', async () => {
    const side = await primaryOf(BYTES)
    let isUsable = false
    const other = standbyOf('b', BYTES, { isUsable: () => isUsable })
    await connect(side, other)
    await bringInSync(side)
    const { name, by } = await replicate(side)
    expect([by, other.standby.applied?.name]).toEqual([[], name])
    isUsable = true
    expect((await replicate(side)).by).toEqual(['b'])
    await expectSame(side, other)
  })

  it('can be one of several, each of which may join late', async () => {
    const side = await primaryOf(BYTES)
    const others: StandbySide[] = []
    for (const id of ['a', 'b', 'c']) {
      stampPages(side.region, others.length * 10, 40, others.length)
      others.push(standbyOf(id, BYTES))
      const last = others.at(-1)
      if (last !== undefined) await connect(side, last)
      await bringInSync(side)
      stampPages(side.region, 5, 5, 9)
      const { by } = await replicate(side)
      expect([...by].sort()).toEqual(others.map((other) => other.id))
      for (const other of others) await expectSame(side, other)
    }
  })

  it('is filled in the background while the others keep getting checkpoints', async () => {
    const side = await primaryOf(LARGE)
    const early = standbyOf('early', LARGE)
    await connect(side, early)
    await bringInSync(side)
    stampPages(side.region, 0, 2 * JOIN_PAGES_MAX)
    await replicate(side)
    const late = standbyOf('late', LARGE)
    const seen = new Set<string>()
    side.primary.addEventListener('backup:phase', ({ detail }) => {
      if (detail.id === 'late') seen.add(detail.phase)
    })
    await connect(side, late)
    for (let round = 0; !seen.has('in-sync'); round++) {
      stampPages(side.region, (round * 7) % JOIN_PAGES_MAX, 20, round)
      expect((await replicate(side)).by).toContain('early')
    }
    expect([...seen]).toEqual(['greeting', 'filling', 'joining', 'in-sync'])
    for (const other of [early, late]) await expectSame(side, other)
  })

  it('gets the pages that were pre-copied before the first checkpoint', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    stampPages(side.region, 0, 50)
    expect(await side.primary.precopy()).toBeGreaterThanOrEqual(50)
    stampPages(side.region, 40, 20, 2)
    await bringInSync(side)
    await expectSame(side, other)
    stampPages(side.region, 0, 3, 3)
    expect(await side.primary.precopy(), 'with a standby in sync').toBe(0)
    await replicate(side)
    await expectSame(side, other)
  })
})

it('compression can change between checkpoints', async () => {
  const side = await primaryOf(BYTES)
  const other = standbyOf('b', BYTES)
  await connect(side, other)
  await bringInSync(side)
  let round = 1
  const bytesWith = async (compression: 'none' | 'lz4' | 'zstd'): Promise<number> => {
    side.primary.setCompression(compression)
    stampPages(side.region, 0, 200, ++round)
    await replicate(side)
    await expectSame(side, other)
    return side.primary.stats().lastEpochBytes
  }
  const plain = await bytesWith('none')
  expect(await bytesWith('lz4')).toBeLessThan(plain / 2)
  expect(await bytesWith('zstd')).toBeLessThan(plain / 2)
  expect(await bytesWith('none')).toBeGreaterThan(0.9 * plain)
  expect(() => side.primary.setCompression('gzip' as 'none')).toThrow(/^compression must be one of/)
})

describe('statistics', () => {
  it('count and name only checkpoints that a standby acknowledged', async () => {
    const side = await primaryOf(BYTES)
    const alone = await replicate(side)
    expect(alone.by).toEqual([])
    expect(side.primary.stats()).toMatchObject({ epochs: 0 })
    expect(side.primary.stats()).not.toHaveProperty('lastAcknowledged')
    const other = standbyOf('b', BYTES)
    const pair = await connect(side, other)
    await bringInSync(side)
    const held = await replicate(side)
    expect(held.by).toEqual(['b'])
    const { epochs } = side.primary.stats()
    expect(side.primary.stats().lastAcknowledged).toEqual(held.name)
    const gone = nextEvent(side.primary, 'backup:lost')
    pair.lose()
    await gone
    expect((await replicate(side)).by).toEqual([])
    expect(side.primary.stats()).toMatchObject({ epochs, lastAcknowledged: held.name })
  })
})

describe('bytes by encoding', () => {
  const sumOf = (side: PrimarySide): number =>
    Object.values(side.primary.stats().encodedBytes).reduce<number>((sum, one) => sum + one, 0)

  it('add up to the payload size of a checkpoint', async () => {
    const side = await primaryOf(BYTES, { compression: 'lz4' })
    await connect(side, standbyOf('b', BYTES))
    expect(side.primary.stats().encodedBytes).toEqual({ zero: 0, words: 0, raw: 0, lz4: 0 })
    stampPages(side.region, 0, 100)
    await bringInSync(side)
    randomFillSync(side.region.buffer.subarray(10 * PAGE, 20 * PAGE)) // raw
    side.region.buffer[30 * PAGE] = 255 // words
    side.region.buffer.fill(0, 40 * PAGE, 50 * PAGE) // zero
    side.region.buffer.fill(7, 60 * PAGE, 70 * PAGE) // lz4
    const before = { bytes: sumOf(side), ...side.primary.stats().encodedBytes }
    await replicate(side)
    const { encodedBytes, lastEpochBytes } = side.primary.stats()
    expect(sumOf(side) - before.bytes).toBe(lastEpochBytes - HEAD_BYTES)
    expect(encodedBytes.zero - before.zero).toBe(8)
    expect(encodedBytes.words - before.words).toBe(4 + 8 + 1 + 8)
    expect(encodedBytes.raw - before.raw).toBe(10 * (4 + PAGE))
    expect(encodedBytes.lz4 - before.lz4).toBeGreaterThan(10 * 6)
  })

  it('include the data sent to fill a standby', async () => {
    const side = await primaryOf(LARGE)
    stampPages(side.region, 0, 2 * JOIN_PAGES_MAX)
    await connect(side, standbyOf('b', LARGE))
    await bringInSync(side)
    expect(side.primary.stats().encodedBytes.raw).toBeGreaterThan(0.9 * LARGE)
  })
})

describe('a standby that reconnects', () => {
  it('gets only the pages that changed since it left', async () => {
    const side = await primaryOf(BYTES)
    stampPages(side.region, 0, 256)
    const other = standbyOf('b', BYTES)
    const pair = await connect(side, other)
    await bringInSync(side)
    const gone = nextEvent(other.standby, 'detached')
    pair.lose()
    await gone
    stampPages(side.region, 10, 2, 2)
    expect((await replicate(side)).by).toEqual([])
    const before = side.primary.stats().sentBytes
    await connect(side, other)
    await bringInSync(side)
    await expectSame(side, other)
    const sentBytes = side.primary.stats().sentBytes - before
    // Only two pages and their headers are sent, out of 1 MiB.
    expect(sentBytes).toBeGreaterThan(PAGE)
    expect(sentBytes).toBeLessThan(4 * PAGE)
  })

  it('after a disconnect during a checkpoint loses nothing', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    let pair = await connect(side, other)
    await bringInSync(side)
    for (let round = 0; round < 20; round++) {
      stampPages(side.region, round, 60, round)
      const { acknowledged } = await side.primary.checkpoint()
      for (let turn = 0; turn < round; turn++) await Promise.resolve()
      pair.lose()
      await acknowledged
      pair = await connect(side, other)
      await bringInSync(side)
      await expectSame(side, other)
    }
  })

  it('is filled if it missed many pages, and cannot be promoted meanwhile', async () => {
    const side = await primaryOf(LARGE)
    const other = standbyOf('b', LARGE)
    const pair = await connect(side, other)
    await bringInSync(side)
    const gone = nextEvent(other.standby, 'detached')
    pair.lose()
    await gone
    stampPages(side.region, 0, JOIN_PAGES_MAX + 1)
    await replicate(side)
    expect(other.standby.applied).toBeDefined()
    await connect(side, other)
    while (other.standby.applied !== undefined) await new Promise((done) => setImmediate(done))
    await expect(other.standby.promote()).rejects.toMatchObject({ code: 'ERR_RAM_NOT_PROMOTABLE' })
  })

  it('can be attached again from within the standby:lost event', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    const pair = await connect(side, other)
    await bringInSync(side)
    side.primary.addEventListener('backup:lost', () => void connect(side, other), { once: true })
    stampPages(side.region, 0, 100)
    const { acknowledged } = await side.primary.checkpoint()
    pair.lose()
    await acknowledged
    await bringInSync(side)
    expect((await replicate(side)).by).toEqual(['b'])
    await expectSame(side, other)
  })
})

describe('the loss of a standby', () => {
  it('is reported before the checkpoint counts as acknowledged without it', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    const pair = await connect(side, other)
    await bringInSync(side)
    const events: string[] = []
    side.primary.addEventListener('backup:lost', () => events.push('lost'))
    side.primary.addEventListener('acknowledged', ({ detail }) => {
      events.push(`acknowledged by ${detail.by.length}`)
    })
    pair.suspend()
    const { acknowledged } = await side.primary.checkpoint()
    pair.lose()
    await acknowledged
    expect(events).toEqual(['lost', 'acknowledged by 0'])
  })

  it('cancels the work for its old channel, but not for its new one', async () => {
    const side = await primaryOf(LARGE)
    const other = standbyOf('b', LARGE)
    const room = 2.5 * 2 ** 20
    const pair = await connect(side, other, room)
    await bringInSync(side)
    const lost: unknown[] = []
    side.primary.addEventListener('backup:lost', ({ detail }) => {
      // Reconnect inside the event, before the sends that wait on the old channel fail.
      if (lost.push(detail) === 1) void connect(side, other)
    })
    stampPages(side.region, 0, JOIN_PAGES_MAX)
    pair.suspend()
    const sealing = side.primary.checkpoint()
    while (pair.opener.stats().acceptedBytes < room / 2) {
      await new Promise((done) => setImmediate(done))
    }
    pair.lose()
    await sealing
    await bringInSync(side)
    expect(lost).toHaveLength(1)
    await expectSame(side, other)
  })
})

describe('a checkpoint attachment', () => {
  const full = Uint8Array.of(1, 2)
  const difference = Uint8Array.of(9)

  async function attachments(attachment?: EpochAttachment): Promise<AppliedEpoch[]> {
    const side = await primaryOf(BYTES)
    const epochs: AppliedEpoch[] = []
    const other = standbyOf('b', BYTES, { onApplied: (epoch) => void epochs.push(epoch) })
    await connect(side, other)
    const init = attachment === undefined ? {} : { attachment }
    while (epochs.length < 2) {
      await replicate(side, init)
      await new Promise((done) => setImmediate(done))
    }
    return epochs
  }

  it('is sent in full to a joining standby, and as a diff afterwards', async () => {
    const [first, second] = await attachments({ full, difference })
    expect(first?.attachment).toEqual({ kind: 'full', bytes: full })
    expect(second?.attachment).toEqual({ kind: 'difference', bytes: difference })
  })

  it('is always sent in full if there is no diff, and omitted if there is none', async () => {
    for (const { attachment } of await attachments({ full })) {
      expect(attachment).toEqual({ kind: 'full', bytes: full })
    }
    for (const { attachment } of await attachments()) expect(attachment.kind).toBe('none')
  })

  it('has a size limit, and exceeding it loses no dirty pages', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    stampPages(side.region, 0, 3)
    const tooLong = new Uint8Array(16 * 2 ** 20 - 4096 + 1)
    await expect(side.primary.checkpoint({ attachment: { full: tooLong } })).rejects.toThrow(
      /^attachment must be at most 16773120 bytes, got 16773121$/,
    )
    await replicate(side, { attachment: { full: tooLong.subarray(1) } })
    await expectSame(side, other)
  })

  it('that is rejected fails the checkpoint, and is sent in full after a resync', async () => {
    const side = await primaryOf(BYTES)
    const taken: AppliedEpoch[] = []
    let fails = false
    const other = standbyOf('b', BYTES, {
      onApplied: (epoch) => {
        if (fails) throw new Error('no room for it')
        taken.push(epoch)
      },
    })
    await connect(side, other)
    await bringInSync(side)
    fails = true
    stampPages(side.region, 0, 3)
    const refused = nextEvent(other.standby, 'refused')
    const { by } = await replicate(side, { attachment: { full, difference } })
    expect(by).toEqual([])
    expect(await refused).toEqual({
      code: 'ERR_RAM_REJECTED',
      text: 'the checkpoint was rejected: no room for it',
    })
    expect(other.standby.applied).toBeUndefined()
    fails = false
    while (!(await replicate(side, { attachment: { full, difference } })).by.includes(other.id)) {
      await new Promise((done) => setImmediate(done))
    }
    expect(taken.at(-1)?.attachment).toEqual({ kind: 'full', bytes: full })
    await expectSame(side, other)
  })
})

it('a primary rejects calls before it is started', async () => {
  const { region } = standbyOf('b', BYTES)
  const primary = createPrimary({ region, clock: createBoottimeClock() })
  expect(() => primary.tracker).toThrow(/not started/)
  expect(() => primary.attach(channelPair('x').opener)).toThrow(/not started/)
  await expect(primary.checkpoint()).rejects.toMatchObject({ code: 'ERR_RAM_CLOSED' })
  await primary.stop()
  await expect(primary.start()).rejects.toMatchObject({ code: 'ERR_RAM_CLOSED' })
})
