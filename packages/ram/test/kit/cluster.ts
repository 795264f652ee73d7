/** Creates primaries and standbys in this process, and connects them by in-memory channels. */
import { once } from 'node:events'
import type { NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'
import {
  type Acknowledgement,
  type CheckpointInit,
  createStandby,
  createBoottimeClock,
  createPrimary,
  createRegion,
  type RamStandby,
  type RamStandbyInit,
  type RamPrimary,
  type RamPrimaryInit,
  type Region,
} from '../../src/index.ts'

export const PAGE = 4096
const MIB = 2 ** 20

/** A standby with its region. */
export interface StandbySide extends AsyncDisposable {
  readonly id: NodeId
  readonly region: Region
  readonly standby: RamStandby
}

/** A started primary with its region. */
export interface PrimarySide extends AsyncDisposable {
  readonly region: Region
  readonly primary: RamPrimary
}

export async function startPrimary(
  region: Region | number,
  init: RamPrimaryInit = {},
): Promise<PrimarySide> {
  const own = typeof region === 'number' ? createRegion({ bytes: region }) : region
  const primary = createPrimary({ region: own, clock: createBoottimeClock() }, init)
  await primary.start()
  return {
    region: own,
    primary,
    [Symbol.asyncDispose]: async () => {
      await primary.stop()
      own.close()
    },
  }
}

export function makeStandby(id: string, bytes: number, init: RamStandbyInit = {}): StandbySide {
  const region = createRegion({ bytes })
  const standby = createStandby({ region }, init)
  return {
    id: id as NodeId,
    region,
    standby,
    [Symbol.asyncDispose]: async () => {
      await standby.stop()
      region.close()
    },
  }
}

export function channelPair(id: string, bufferBytesMax: number = 40 * MIB): MemoryChannelPair {
  return createMemoryChannelPair({
    opener: 'primary' as NodeId,
    acceptor: id as NodeId,
    bufferBytesMax,
    messageBytesMax: Math.min(17 * MIB, bufferBytesMax / 2),
  })
}

/** Connects a primary and a standby by an in-memory channel. */
export async function connect(
  { primary }: Pick<PrimarySide, 'primary'>,
  { id, standby }: Pick<StandbySide, 'id' | 'standby'>,
  bufferBytesMax?: number,
): Promise<MemoryChannelPair> {
  const pair = channelPair(id, bufferBytesMax)
  primary.attach(pair.opener)
  await standby.attach(pair.acceptor)
  return pair
}

/** Resolves with the detail of the next such event for which `matches` holds. */
export async function nextEvent<Detail>(
  target: unknown,
  type: string,
  matches: (detail: Detail) => boolean = () => true,
): Promise<Detail> {
  for (;;) {
    const [event] = (await once(target as EventTarget, type)) as [{ readonly detail: Detail }]
    if (matches(event.detail)) return event.detail
  }
}

/** Takes a checkpoint, and waits until all in-sync standbys have acknowledged it. */
export async function replicate(
  { primary }: Pick<PrimarySide, 'primary'>,
  init?: CheckpointInit,
): Promise<Acknowledgement> {
  const { acknowledged } = await primary.checkpoint(init)
  return await acknowledged
}

/** Takes checkpoints until every attached standby is in sync. */
export async function bringInSync(side: Pick<PrimarySide, 'primary'>): Promise<void> {
  const isInSync = (): boolean => side.primary.standbys().every(({ phase }) => phase === 'in-sync')
  while (!isInSync()) {
    await replicate(side)
    // Let the standbys' messages arrive.
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
}

/** Returns the first offset that differs, if any. On megabytes it is faster than a matcher. */
export function firstDifference(one: Uint8Array, other: Uint8Array): number | undefined {
  if (one.length === other.length && Buffer.compare(one, other) === 0) return undefined
  const at = one.findIndex((byte, index) => byte !== other[index])
  return at === -1 ? one.length : at
}

/** Fills pages with bytes that differ from page to page and from round to round. */
export function stampPages(region: Region, first: number, count: number, round = 1): void {
  for (let page = first; page < first + count; page++) {
    const at = page * PAGE
    region.buffer.fill((page * 31 + round) & 255, at, at + PAGE)
    new DataView(region.buffer.buffer, at).setUint32(0, page ^ (round << 20), true)
  }
}
