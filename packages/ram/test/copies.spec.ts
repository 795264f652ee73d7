/** Tests a region that is far larger than the page copies that its primary keeps. */
import { setImmediate as turn } from 'node:timers/promises'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { createStandby, createPrimary, createRegion, JOIN_PAGES_MAX } from '../src/index.ts'
import { channelPair, PAGE } from './kit/cluster.ts'

/** This is 64 MiB, twice the size that is always copied. */
const PAGES = 16_384

it.each([{ mayBlock: false, tier: 'hash' }, { mayBlock: true }] as const)(
  'a standby joins while the region is being written, and rejects nothing: %o',
  async (init) => {
    using region = createRegion({ bytes: PAGES * PAGE })
    using other = createRegion({ bytes: PAGES * PAGE })
    region.buffer.fill(1)
    await using primary = createPrimary({ region }, init)
    await using standby = createStandby({ region: other }, init)
    const refusals: unknown[] = []
    standby.addEventListener('refused', ({ detail }) => refusals.push(detail))
    await primary.start()
    const pair = channelPair('b')
    primary.attach(pair.opener)
    await standby.attach(pair.acceptor)
    let step = 0
    const write = (count: number, stride: number): void => {
      step++
      for (let at = 0; at < count; at++)
        region.buffer[(((step + at) * stride) % PAGES) * PAGE] = step
    }
    const lacks = (): number => primary.standbys()[0]?.missingPages ?? 0
    for (let held = 0; held < 2;) {
      do {
        write(10, 4_099)
        await turn()
      } while (lacks() > JOIN_PAGES_MAX)
      const epoch = await primary.beginEpoch()
      await epoch.capture()
      const sealed = Buffer.from(region.buffer)
      write(PAGES / 7, 7)
      const { acknowledged } = await epoch.seal()
      if ((await acknowledged).by.length === 0) continue
      expect(sealed.equals(other.buffer)).toBe(true)
      held++
    }
    expect(refusals).toEqual([])
  },
)

it.each([
  [{}, PAGES / 2, PAGES - 1],
  [{ copiedPart: 1 }, 0, 0],
])('with %o, a second round sends %i to %i pages in full', async (init, least, most) => {
  using region = createRegion({ bytes: PAGES * PAGE })
  region.buffer.fill(1)
  await using primary = createPrimary({ region }, init)
  await primary.start()
  const round = async (value: number) => {
    for (let page = 0; page < PAGES; page++) region.buffer[page * PAGE] = value
    await primary.checkpoint()
    return primary.stats().pages
  }
  const [first, second] = [await round(2), await round(3)]
  const [words, raw] = [second.words - first.words, second.raw - first.raw]
  expect(words + raw).toBe(PAGES)
  expect(raw).toBeGreaterThanOrEqual(least)
  expect(raw).toBeLessThanOrEqual(most)
})

it('after a quiet minute, only the pages that were sent as deltas in it have copies', async () => {
  const clock = createVirtualClock()
  using region = createRegion({ bytes: PAGES * PAGE })
  region.buffer.fill(1)
  await using primary = createPrimary({ region, clock }, { copiedPart: 1 })
  await primary.start()
  /** Writes to the first pages, and returns how many of them are sent in full. */
  const round = async (pages: number): Promise<number> => {
    const before = primary.stats().pages.raw
    for (let page = 0; page < pages; page++) region.buffer[page * PAGE]!++
    await (
      await primary.checkpoint()
    ).acknowledged
    return primary.stats().pages.raw - before
  }
  await round(PAGES)
  await clock.advance(60_000)
  expect(await round(PAGES)).toBe(0)
  await clock.advance(60_000)
  expect(await round(100)).toBe(0)
  expect(await round(300)).toBe(200)
})

it.each([-0.1, 1.1, NaN])('refuses a copiedPart of %s', (copiedPart) => {
  using region = createRegion({ bytes: 16 * PAGE })
  expect(() => createPrimary({ region }, { copiedPart })).toThrow(/^copiedPart must be 0 to 1/)
})
