/** Compares the snapshots of an active host and its standbys while the guest writes. */
import { crc32 } from 'node:zlib'
import type { BlockVolume } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { GuestDisk } from '../../src/disk/guest-disk.ts'
import { COMMIT, Link, makeFolder, openDisk, takeEpoch } from './disk-kit.ts'

const BLOCK = 4_096
const BLOCK_COUNT = 96
const SIZE_BYTES = BLOCK_COUNT * BLOCK
const NEVER = (): boolean => false

const write = fc.record({ at: fc.nat(BLOCK_COUNT - 20), count: fc.nat(19), tag: fc.nat(9) })
const writes = fc.array(write, { minLength: 1, maxLength: 4 })
/** Writers and snapshots that run at once. A snapshot waits for that many writes of the first. */
const round = fc.record({
  writers: fc.array(writes, { minLength: 1, maxLength: 3 }),
  snapshotsAfter: fc.array(fc.nat(2), { minLength: 1, maxLength: 2 }),
  /** After this round, the second standby loses its channel, and is resynced during the next. */
  isCut: fc.boolean(),
})
type Round = typeof round extends fc.Arbitrary<infer Value> ? Value : never

async function sumOf(volume: BlockVolume): Promise<number> {
  const bytes = new Uint8Array(SIZE_BYTES)
  await volume.read(0, bytes)
  return crc32(bytes)
}

async function sumsOf({ snapshots }: GuestDisk): Promise<Record<string, number>> {
  const sums: Record<string, number> = {}
  for (const { name } of snapshots!.snapshots)
    sums[name] = await sumOf(snapshots!.openSnapshot(name))
  return sums
}

/** Plays one round, and returns the names of its snapshots. */
async function play(disk: GuestDisk, { writers, snapshotsAfter }: Round, prefix: string) {
  const taken: Promise<{ name: string }>[] = []
  const run = async (own: Round['writers'][number], writer: number): Promise<void> => {
    for (const [index, { at, count, tag }] of own.entries()) {
      const length = (count + 1) * BLOCK
      for (const after of writer === 0 ? snapshotsAfter : []) {
        if (after % own.length === index)
          taken.push(disk.snapshots!.takeSnapshot(`${prefix}-${taken.length}`))
      }
      if (tag === 0) await disk.volume.writeZeroes(at * BLOCK, length)
      else await disk.volume.write(at * BLOCK, new Uint8Array(length).fill(tag))
    }
  }
  await Promise.all(writers.map(run))
  return (await Promise.all(taken)).map(({ name }) => name)
}

async function check(rounds: readonly Round[]): Promise<void> {
  const open = async () => await openDisk(await makeFolder(), SIZE_BYTES)
  const [active, steady, flaky] = await Promise.all([open(), open(), open()])
  await active.make()
  const source = active.use(1n, COMMIT, { failed: NEVER, broken: NEVER })
  const replica = flaky.follow(() => true)
  const first = new Link(
    source,
    steady.follow(() => true),
    'steady',
  )
  let second = new Link(source, replica, 'flaky')
  await Promise.all([first.joined, second.joined])
  await takeEpoch(source, [first, second])
  const missed = new Set<string>()
  let isResynced = false
  for (const [index, one] of rounds.entries()) {
    for (const name of await play(active, one, `${index}`)) if (isResynced) missed.add(name)
    await second.joined
    await takeEpoch(source, [first, second])
    isResynced = one.isCut && index + 1 < rounds.length
    if (!isResynced) continue
    second.channels.lose()
    second = new Link(source, replica, 'flaky')
  }
  const sums = await sumsOf(active)
  expect(await sumsOf(steady)).toEqual(sums)
  for (const name of missed) delete sums[name]
  expect(await sumsOf(flaky)).toEqual(sums)
  expect(await sumOf(flaky.volume)).toBe(await sumOf(active.volume))
  await Promise.all([active, steady, flaky].map((disk) => disk.close()))
}

test('a snapshot is equal on standbys in sync, and absent on one that is resynced', async () => {
  await fc.assert(fc.property(fc.array(round, { minLength: 2, maxLength: 4 }), check), {
    numRuns: 15,
    endOnFailure: true,
  })
})
