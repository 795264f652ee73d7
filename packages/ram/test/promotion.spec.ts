import type { NodeId } from '@mycelium/interface'
import { afterEach, describe, expect, it } from 'vitest'
import type { Version } from '../src/index.ts'
import { JOIN_PAGES_MAX } from '../src/index.ts'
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

describe('a promotion', () => {
  it('yields the last applied checkpoint, never a partial one', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    stampPages(side.region, 0, 30)
    const { name } = await replicate(side)
    const moment = side.region.buffer.slice()
    stampPages(side.region, 0, 256, 7)
    await side.primary.checkpoint()
    const version = await other.standby.promote()
    const isNext = version.name.counter === name.counter + 1
    const image = isNext ? side.region.buffer : moment
    expect(firstDifference(image, other.region.buffer)).toBeUndefined()
    expect(Buffer.compare(other.standby.hashes(), await other.region.hashPages())).toBe(0)
    await expect(other.standby.promote()).rejects.toMatchObject({ code: 'ERR_RAM_CLOSED' })
    await expect(other.standby.attach(channelPair('b').acceptor)).rejects.toMatchObject({
      code: 'ERR_RAM_CLOSED',
    })
  })

  it('can stay attached until the primary sends more, which it does not apply', async () => {
    const side = await primaryOf(BYTES)
    const other = standbyOf('b', BYTES)
    await connect(side, other)
    await bringInSync(side)
    stampPages(side.region, 0, 30)
    const moment = side.region.buffer.slice()
    const { name } = await replicate(side)
    expect(await other.standby.promote({ staysAttached: true })).toMatchObject({ name })
    expect(side.primary.standbys()).toMatchObject([{ phase: 'in-sync' }])
    stampPages(side.region, 0, 256, 7)
    const detached = nextEvent(other.standby, 'detached')
    const { acknowledged } = await side.primary.checkpoint()
    expect(await acknowledged).toMatchObject({ by: [] })
    expect(await detached).toMatchObject({ reason: { code: 'ERR_RAM_CLOSED' } })
    expect(firstDifference(moment, other.region.buffer)).toBeUndefined()
  })

  it('fails without a checkpoint, both on a new standby and during a fill', async () => {
    const fresh = standbyOf('b', BYTES)
    await expect(fresh.standby.promote()).rejects.toMatchObject({ code: 'ERR_RAM_NOT_PROMOTABLE' })
    const side = await primaryOf(LARGE)
    stampPages(side.region, 0, 2 * JOIN_PAGES_MAX)
    await side.primary.precopy()
    const other = standbyOf('c', LARGE)
    await connect(side, other)
    await expect(other.standby.promote()).rejects.toMatchObject({ code: 'ERR_RAM_NOT_PROMOTABLE' })
  })

  it('creates a primary whose standbys reject the old one', async () => {
    const side = await primaryOf(BYTES)
    stampPages(side.region, 0, 200)
    const heir = standbyOf('heir', BYTES)
    const other = standbyOf('other', BYTES)
    for (const standby of [heir, other]) await connect(side, standby)
    await bringInSync(side)
    await heir.standby.promote()
    const next = await primaryOf(heir.region, { fencing: 2n })
    await connect(next, other)
    await bringInSync(next)
    stampPages(next.region, 3, 1, 5)
    await replicate(next)
    expect(other.standby.fencing).toBe(2n)
    const held = other.region.buffer.slice()
    if (side.primary.standbys().some(({ id }) => id === other.id))
      await side.primary.detach(other.id)
    const lost = nextEvent<{ id: NodeId; reason: Error }>(side.primary, 'backup:lost')
    await connect(side, other)
    expect((await lost).reason).toMatchObject({
      code: 'ERR_RAM_REFUSED',
      remoteCode: 'ERR_RAM_FENCED',
    })
    expect(firstDifference(held, other.region.buffer)).toBeUndefined()
    expect(other.standby.applied).toMatchObject({ name: { fencing: 2n } } satisfies {
      name: Partial<Version['name']>
    })
  })
})
