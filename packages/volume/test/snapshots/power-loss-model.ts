/** Checks snapshots against a model, under concurrent calls and power failures at any moment. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { BLOCK_BYTES, CHUNK_BYTES } from '../../src/constants.ts'
import type { ImageLoan } from '../../src/image-loan.ts'
import { contentOf, Machine } from './snapshot-kit.ts'

/** The volume ends inside a chunk. */
const SIZE_BYTES = 3 * CHUNK_BYTES + 2 * BLOCK_BYTES
const BLOCKS = SIZE_BYTES / BLOCK_BYTES
const TYPES = [
  'write',
  'write',
  'write',
  'write',
  'zero',
  'save old',
  'take',
  'take',
  'remove',
  'read',
] as const

const call = fc.record({
  type: fc.constantFrom(...TYPES, 'roll back', 'grow', 'switch format'),
  pick: fc.noBias(fc.nat(1_000)),
  blocks: fc.constantFrom(1, 1, 1, 2, 4, 20, 36),
})
type Call = typeof call extends fc.Arbitrary<infer Value> ? Value : never
const step = fc.record({
  calls: fc.array(call, { minLength: 1, maxLength: 6 }),
  /** The number of turns after which the power fails, if it does. */
  turns: fc.option(fc.noBias(fc.nat(2_500)), { freq: 2 }),
  /** Whether only the process dies then, so that unflushed data waits for a later failure. */
  isKill: fc.constantFrom(false, false, true),
  chances: fc.array(fc.boolean(), { minLength: 1, maxLength: 9 }),
})

const padded = (bytes: Buffer, length: number): Buffer => Buffer.concat([bytes], length)

class Model {
  readonly machine = new Machine(SIZE_BYTES)
  live: Buffer = Buffer.alloc(SIZE_BYTES)
  readonly snapshots = new Map<string, Buffer>()
  /** The snapshots whose creation or removal has begun, and has not been acknowledged. */
  readonly uncertain = new Map<string, Buffer>()
  /** The blocks that running calls write. A second write to one would have no defined order. */
  readonly busy = new Set<number>()
  loan: ImageLoan | undefined
  #count = 0

  async start({ type, pick, blocks }: Call): Promise<void> {
    const { volume } = this.machine
    const [name, content] = [...this.snapshots][pick % this.snapshots.size] ?? []
    if (type === 'take') {
      const taken = `s${++this.#count}`
      this.snapshots.set(taken, Buffer.from(this.live))
      await this.#whileUncertain(taken, () => volume.takeSnapshot(taken))
    } else if (type === 'switch format') {
      this.machine.format = this.machine.format === 1 ? 2 : 1
    } else if (type === 'write' || type === 'zero') {
      await this.#write(pick % (this.live.length / BLOCK_BYTES), blocks, type === 'zero')
    } else if (type === 'save old') {
      await this.#saveOld(pick, blocks)
    } else if (name === undefined || content === undefined || this.uncertain.has(name)) {
      return
    } else if (type === 'remove') {
      const removing = this.#whileUncertain(name, () => volume.removeSnapshot(name))
      this.snapshots.delete(name)
      await removing
    } else if (type === 'read') {
      assert(content.equals(await contentOf(volume.openSnapshot(name))), `${name} has changed`)
    }
  }

  async #whileUncertain(name: string, work: () => Promise<unknown>): Promise<void> {
    this.uncertain.set(name, this.snapshots.get(name)!)
    await work()
    this.uncertain.delete(name)
  }

  /** Saves scattered blocks, as the borrower of an image does before it writes them. */
  async #saveOld(pick: number, count: number): Promise<void> {
    const picked = Array.from({ length: count }, (_, at) => (pick + at * at) % BLOCKS)
    const blocks = [...new Set(picked)].filter((block) => !this.busy.has(block))
    const parts = blocks.map((at) => this.live.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES))
    await this.loan?.saveOld({ blocks, bytes: Buffer.concat(parts) })
  }

  async #write(first: number, count: number, isZero: boolean): Promise<void> {
    const part = this.live.subarray(first * BLOCK_BYTES, (first + count) * BLOCK_BYTES)
    const blocks = Array.from({ length: count }, (_, at) => first + at)
    if (blocks.some((block) => this.busy.has(block))) return
    for (const block of blocks) this.busy.add(block)
    part.fill(isZero ? 0 : 1 + (++this.#count % 255))
    const { volume } = this.machine
    if (isZero) await volume.writeZeroes(first * BLOCK_BYTES, part.length)
    else await volume.write(first * BLOCK_BYTES, Buffer.from(part))
  }

  /** Checks each snapshot's content, its extents, and the changes since it. */
  async check(): Promise<void> {
    const { volume } = this.machine
    const names = volume.snapshots.map(({ name }) => name)
    for (const [name, content] of this.uncertain) {
      if (names.includes(name)) this.snapshots.set(name, content)
      else this.snapshots.delete(name)
    }
    this.uncertain.clear()
    assert.deepEqual(names.toSorted(), [...this.snapshots.keys()].toSorted())
    for (const [name, content] of this.snapshots) {
      const view = volume.openSnapshot(name)
      assert(content.equals(await contentOf(view)), `${name} has changed`)
      let offset = 0
      for (const { length, kind } of await view.extents(0, content.length)) {
        const part = content.subarray(offset, (offset += length))
        assert(kind === 'data' || part.equals(Buffer.alloc(length)), `${name} hides data`)
      }
      const patched = padded(content, this.live.length)
      for (const { offset, length } of await volume.changesSince(name))
        this.live.copy(patched, offset, offset, offset + length)
      assert(patched.equals(this.live), `a change since ${name} is not reported`)
    }
  }
}

/** Starts the calls of a step. For a rollback, it returns the states that a crash may leave. */
async function begin(model: Model, calls: readonly Call[]) {
  const { volume } = model.machine
  const [{ type, pick }] = calls as [Call]
  const [name, content] = [...model.snapshots][pick % model.snapshots.size] ?? []
  model.busy.clear()
  if (calls.some((one) => one.type === 'save old')) model.loan = await model.machine.lend()
  if (type === 'grow') {
    model.live = padded(model.live, model.live.length + 9 * BLOCK_BYTES)
    await volume.resize(model.live.length)
  }
  if (type !== 'roll back' || name === undefined || content === undefined)
    return { running: calls.map((one) => model.start(one)) }
  await volume.flush()
  const possible = [model.live, (model.live = padded(content, model.live.length))]
  return { running: [volume.rollBack(name)], possible }
}

export const snapshotsStayExact: fc.Property<unknown> = fc.property(
  fc.array(step, { minLength: 6, maxLength: 14 }),
  async (steps) => {
    const model = new Model()
    const { machine } = model
    await machine.open()
    for (const { calls, turns, isKill, chances } of steps) {
      const { running, possible } = await begin(model, calls)
      if (turns === null) {
        await Promise.all(running)
        assert(model.live.equals(await contentOf(machine.volume)), 'a write is lost')
      } else {
        const settled = Promise.allSettled(running)
        for (let turn = 0; turn < turns; turn++) await Promise.resolve()
        let chance = 0
        if (isKill) await machine.kill()
        else await machine.losePower(() => chances[chance++ % chances.length] === true)
        await settled
        const found = await contentOf(await machine.open())
        assert(possible?.some((one) => one.equals(found)) ?? true, 'half of a rollback')
        model.live = found
      }
      await model.check()
    }
    assert.deepEqual(
      machine.dropped.filter((name) => model.snapshots.has(name)),
      [],
    )
    await machine.volume[Symbol.asyncDispose]()
  },
)
