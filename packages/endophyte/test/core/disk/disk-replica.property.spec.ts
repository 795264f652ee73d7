/** Compares a standby's disk with the active host's, while memory or disk is resynced. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  DiskReplicaCore,
  type DiskReplicaEffect,
  WAITING_BYTES_MAX,
} from '../../../src/core/disk/disk-replica.ts'
import { type DiskWrite, WRITE_HEAD_BYTES } from '../../../src/core/disk/disk-write.ts'

const BLOCKS = 4

/** Applies writes to a disk whose blocks are one byte each. */
function apply(disk: number[], writes: readonly DiskWrite[]): void {
  for (const { offset, bytes } of writes) disk[offset] = bytes?.[0] ?? 0
}

class World {
  readonly core = new DiskReplicaCore()
  readonly active = Array.from({ length: BLOCKS }, () => 0)
  readonly standby = Array.from({ length: BLOCKS }, () => 9)
  /** The disk that a crash would leave, or undefined while it matches no checkpoint. */
  durable: readonly number[] | undefined
  #isOpen = true
  #epoch = 0
  #tag = 0
  /** The guest's writes since the last checkpoint. */
  #writes: DiskWrite[] = []
  #isOffered = false
  #isMemoryWhole = false

  write(block: number): void {
    const tag = (this.#tag = (this.#tag % 250) + 1)
    const write = { offset: block, length: 1, ...(tag % 5 > 0 && { bytes: Uint8Array.of(tag) }) }
    apply(this.active, [write])
    this.#writes.push(write)
  }

  offer(): void {
    this.#do(this.core.step({ type: 'offered', fencing: 1n }))
    const writes = this.active.map((tag, offset) => ({
      offset,
      length: 1,
      bytes: Uint8Array.of(tag),
    }))
    this.#do(this.core.step({ type: 'fill', writes }))
    this.#isOffered = true
    this.#isMemoryWhole = false
  }

  /** @param isLost - the checkpoint's memory arrives incomplete */
  epoch(isLost: boolean): void {
    const epoch = ++this.#epoch
    const writes = this.#writes
    this.#writes = []
    if (!this.#isOffered) return
    const couldTakeOver = this.core.isWhole && this.#isMemoryWhole
    // Send the writes in two messages.
    for (const part of [writes.slice(0, 1), writes.slice(1)]) {
      const isMemoryWhole = this.#isMemoryWhole
      if (part.length > 0) {
        this.#do(this.core.step({ type: 'epoch', epoch, writes: part, isMemoryWhole }))
      }
    }
    if (couldTakeOver) assert.ok(this.core.isWhole, 'it waits aside')
    this.#isMemoryWhole = !isLost
    if (isLost) return
    this.#do(this.core.step({ type: 'applied', epoch }))
    assert.ok(this.core.isWhole)
    assert.deepEqual(this.standby, this.active)
    assert.deepEqual(this.durable, this.active)
  }

  /** Asserts that the disk matches the last complete checkpoint, or is reported as incomplete. */
  promote(): void {
    const { durable } = this
    const { isWhole } = this.core
    this.#do(this.core.step({ type: 'promoted' }))
    assert.equal(isWhole, durable !== undefined)
    if (isWhole) assert.deepEqual(this.standby, durable)
  }

  #do(effects: readonly DiskReplicaEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'open') this.#isOpen = true
      if (effect.type === 'close') this.#isOpen = false
      if (effect.type === 'write' && effect.writes.length > 0) assert.ok(this.#isOpen)
      if (effect.type === 'commit') assert.ok(!this.#isOpen)
      if (effect.type === 'write' || effect.type === 'commit') apply(this.standby, effect.writes)
      this.durable = this.#isOpen ? undefined : [...this.standby]
    }
  }
}

const action = fc.oneof(
  { weight: 5, arbitrary: fc.nat(BLOCKS - 1) },
  { weight: 4, arbitrary: fc.constant('epoch' as const) },
  fc.constantFrom('lost epoch' as const, 'offer' as const),
)

test("a standby's disk matches its memory checkpoint, or is reported as incomplete", async () => {
  await fc.assert(
    fc.property(fc.array(action, { minLength: 5, maxLength: 40 }), (actions) => {
      const world = new World()
      for (const one of actions) {
        if (typeof one === 'number') world.write(one)
        else if (one === 'offer') world.offer()
        else world.epoch(one === 'lost epoch')
      }
      world.promote()
    }),
    { numRuns: 2_000 },
  )
})

test('rejects input before an offer, and a fill of a complete disk', () => {
  const core = new DiskReplicaCore()
  const refused = expect.objectContaining({ code: 'ERR_ENDOPHYTE_DISK' }) as Error
  const write = { offset: 0, length: 1 }
  expect(() => core.step({ type: 'fill', writes: [write] })).toThrow(refused)
  const late = { type: 'epoch', epoch: 1, writes: [write], isMemoryWhole: true } as const
  expect(() => core.step(late)).toThrow(refused)
  expect(() => core.step({ type: 'applied', epoch: 1 })).toThrow(refused)
  core.step({ type: 'offered', fencing: 1n })
  core.step({ type: 'applied', epoch: 1 })
  expect(() => core.step({ type: 'fill', writes: [write] })).toThrow(refused)
  core.step({ type: 'failed' })
  expect(core.isWhole).toBe(false)
  expect(() => core.step(late)).toThrow(refused)
})

test('limits the bytes of writes that wait for their checkpoint', () => {
  const core = new DiskReplicaCore()
  core.step({ type: 'offered', fencing: 1n })
  core.step({ type: 'applied', epoch: 1 })
  const part = WAITING_BYTES_MAX / 64
  const write = { offset: 0, length: part, bytes: new Uint8Array(part - WRITE_HEAD_BYTES) }
  const input = { type: 'epoch', epoch: 2, isMemoryWhole: true } as const
  core.step({ ...input, writes: Array.from({ length: 64 }, () => write) })
  expect(() => core.step({ ...input, writes: [{ offset: 0, length: 1 }] })).toThrow(
    expect.objectContaining({ code: 'ERR_ENDOPHYTE_DISK' }) as Error,
  )
})
