/** Checks disk histories against a model, with disks that leave, run ahead and return. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  DiskHistory,
  type DiskOrigin,
  lackingAt,
  originOf,
  REGION_BYTES,
} from '../../../src/core/disk-history/disk-history.ts'
import { DiskMap } from '../../../src/core/disk-history/disk-map.ts'

const REGIONS = 6
const SIZE_BYTES = REGIONS * REGION_BYTES
const HOSTS = 4

interface Host {
  /** What was written last to each region. */
  content: number[]
  /** The disk history, if the host holds a replica. */
  history: DiskHistory | undefined
  /** The disk's origin, if the guest has run on this host. */
  used: DiskOrigin | undefined
  /** Whether the host receives checkpoints. */
  isFollowing: boolean
  /** Whether the lease record names the host. */
  isCandidate: boolean
}

/**
 * A model of one guest on one of several hosts. It does only what the lease record and the
 * checkpoints allow.
 */
class World {
  readonly hosts: readonly Host[] = Array.from({ length: HOSTS }, () => ({
    content: Array.from({ length: REGIONS }, () => 0),
    history: undefined,
    used: undefined,
    isFollowing: false,
    isCandidate: false,
  }))
  active = 0
  histories: DiskHistory[] = [new DiskHistory(1n, SIZE_BYTES)]
  released = 0
  /** These count the regions that were compared, and the joins. */
  compared = 0
  joins = 0
  #tag = 0

  get current(): DiskHistory {
    return this.histories.at(-1) ?? assert.fail()
  }

  host(index: number): Host {
    return this.hosts[index] ?? assert.fail()
  }

  write(regions: readonly number[]): void {
    for (const region of regions) {
      this.host(this.active).content[region] = ++this.#tag
      this.current.written(region * REGION_BYTES + 5, 1)
    }
  }

  /** @param lost - the hosts that miss this checkpoint and all later ones */
  epoch(regions: readonly number[], lost: readonly number[]): void {
    this.write(regions)
    const epoch = this.current.epoch + 1
    this.current.complete(epoch)
    const { content } = this.host(this.active)
    const writes = regions.map((region) => ({ offset: region * REGION_BYTES, length: 1 }))
    for (const [index, host] of this.hosts.entries()) {
      if (lost.includes(index)) host.isFollowing = false
      if (!host.isFollowing) continue
      host.content = [...content]
      host.history?.record(epoch, writes)
    }
    if (this.hosts.every((host) => host.isFollowing || !host.isCandidate)) this.released = epoch
  }

  /** Updates the lease record to name the hosts that hold the last checkpoint. */
  update(): void {
    for (const host of this.hosts) host.isCandidate = host.isFollowing
    this.released = this.current.epoch
  }

  die(choice: number, unfinished: readonly number[]): void {
    const candidates = this.hosts.filter(({ isCandidate }) => isCandidate)
    const next = candidates[choice % candidates.length]
    if (next === undefined) return
    this.write(unfinished)
    const { fencing } = this.current
    const later = this.current.after(this.released) ?? assert.fail()
    const old = this.host(this.active)
    old.used = { fencing, epoch: Number.MAX_SAFE_INTEGER, later }
    old.history = undefined
    this.histories = [next.history ?? assert.fail(), new DiskHistory(fencing + 1n, SIZE_BYTES)]
    this.active = this.hosts.indexOf(next)
    this.released = 0
    for (const host of this.hosts) host.isFollowing = host.isCandidate = false
  }

  /** Adds a host right after a checkpoint was captured. */
  join(index: number): void {
    const host = this.host(index)
    if (index === this.active || host.isFollowing || host.isCandidate) return
    const { content } = this.host(this.active)
    const ends = this.histories.map((history) => ({
      fencing: history.fencing,
      epoch: history === this.current ? Number.MAX_SAFE_INTEGER : history.epoch,
    }))
    const origin = host.used ?? originOf(host.history, ends)
    const regions =
      (origin && lackingAt(origin, this.histories)) ?? DiskMap.full(SIZE_BYTES, REGION_BYTES)
    for (const region of regions) host.content[region] = content[region] ?? assert.fail()
    assert.deepEqual(host.content, content, `host ${index}`)
    this.compared += regions.count
    this.joins++
    host.used = undefined
    host.history = new DiskHistory(this.current.fencing, SIZE_BYTES, this.current.epoch)
    host.isFollowing = true
  }
}

const regions = fc.uniqueArray(fc.nat(REGIONS - 1), { maxLength: 3 })
const host = fc.nat(HOSTS - 1)
const action = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant('epoch' as const), regions }) },
  fc.record({ type: fc.constant('lose' as const), regions, host }),
  { weight: 3, arbitrary: fc.record({ type: fc.constant('join' as const), host }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('update' as const) }) },
  fc.record({ type: fc.constant('die' as const), host, regions }),
)

test('a returning disk is out of date only in regions marked as possibly changed', async () => {
  let [compared, joins] = [0, 0]
  await fc.assert(
    fc.property(fc.array(action, { minLength: 20, maxLength: 60 }), (actions) => {
      const world = new World()
      for (const one of actions) {
        if (one.type === 'epoch') world.epoch(one.regions, [])
        else if (one.type === 'lose') world.epoch(one.regions, [one.host])
        else if (one.type === 'join') world.join(one.host)
        else if (one.type === 'update') world.update()
        else world.die(one.host, one.regions)
      }
      compared += world.compared
      joins += world.joins
    }),
    { numRuns: 2_000 },
  )
  // Comparing everything each time would also be correct, but useless.
  expect(compared / joins).toBeLessThan(0.9 * REGIONS)
})
