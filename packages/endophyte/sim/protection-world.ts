/** The model for simulating output commit: outputs, images, nodes and the lease record. */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { UnprotectedPolicy } from '../src/core/checkpoint/protection.ts'
import type { VmRecord } from '../src/core/vm-record.ts'

/**
 * A guest's history: outputs 1 to `count` of one life, following the history that it was loaded
 * from. A life is one run on one host. A takeover starts a new life, which reuses output numbers.
 */
export interface History {
  readonly life: number
  readonly count: number
  readonly parent?: History
}

function contains(history: History, life: number, count: number): boolean {
  for (let part: History | undefined = history; part !== undefined; part = part.parent) {
    if (part.life === life) return part.count >= count
  }
  return false
}

export interface Faults {
  /** The failure rate of record updates, in thousandths. */
  updateFailure: number
  /** The mean times between faults. Undefined means never. */
  departureMs: number | undefined
  crashMs: number | undefined
  shutdownMs: number | undefined
  delayMsMax: number
  /** The longest one-way delay of a record update. */
  updateMsMax: number
}

/** A simulated node. Its image survives the loss of a link, but not of its process. */
export class Node {
  readonly id: NodeId
  image: History | undefined
  /** An image that was lost, kept until the active host learns of the loss. */
  lost: History | undefined
  /** Changes with every link and restart. Events of an older session are ignored. */
  session = 0
  phase: 'away' | 'filling' | 'joining' | 'in-sync' | 'active' = 'away'

  constructor(id: NodeId) {
    this.id = id
  }

  leave(): void {
    this.session++
    this.phase = 'away'
    this.lost = undefined
  }

  /** Simulates a crash of its process, which loses the image. */
  forget(): void {
    this.lost = this.image
    this.image = undefined
  }

  restart(): void {
    this.leave()
    this.image = undefined
  }
}

/**
 * The invariant checker. It records released output, and throws if a node that may take over lacks
 * any of it. Under the `hold` policy it also throws if output is released that only the active host
 * has, as far as that host can know.
 */
export class Judge {
  readonly #world: World
  readonly #nodes: readonly Node[]
  readonly #grantor: Grantor
  readonly #policy: UnprotectedPolicy
  /** The last output released in each life of this VM. */
  #seen = new Map<number, number>()

  constructor(world: World, nodes: readonly Node[], grantor: Grantor, policy: UnprotectedPolicy) {
    this.#world = world
    this.#nodes = nodes
    this.#grantor = grantor
    this.#policy = policy
  }

  /** Starts over with a freshly booted VM. */
  reset(): void {
    this.#seen = new Map()
  }

  seen(life: number, output: number): void {
    const last = this.#seen.get(life) ?? 0
    assert.equal(output, last + 1, `life ${life}: output ${output} was seen after ${last}`)
    this.#seen.set(life, output)
    const { record } = this.#grantor
    if (this.#policy === 'continue' || record.state === 'stopped') return
    const isHeld = this.#nodes.some(({ id, image, lost }) => {
      const newest = image ?? lost
      return record.inSync.includes(id) && newest && contains(newest, life, output)
    })
    assert.ok(isHeld, `${this.#world.clock.now()}: ${output} was seen, and nobody else holds it`)
  }

  seenOf(life: number): number {
    return this.#seen.get(life) ?? 0
  }

  /** Asserts that every node that may take over now has all released output. */
  check(): void {
    const { record } = this.#grantor
    if (record.state === 'stopped') return
    for (const { id, image } of this.#nodes) {
      // A node without an image never takes over, whatever the record says.
      if (image === undefined || !record.inSync.includes(id)) continue
      for (const [life, output] of this.#seen) {
        assert.ok(
          contains(image, life, output),
          `${this.#world.clock.now()}: ${id} may take over from output ${image.count} of life ` +
            `${image.life}, and ${output} of life ${life} was seen`,
        )
      }
    }
  }
}

/**
 * Stores the lease record. It applies updates in sequence order, and only from the current life.
 */
export class Grantor {
  readonly #world: World
  readonly #faults: Faults
  record: VmRecord = { state: 'stopped', inSync: [] }
  #life = 0
  #sequence = 0

  constructor(world: World, faults: Faults) {
    this.#world = world
    this.#faults = faults
  }

  /** Grants the lease to a new life, and refuses updates from earlier ones. */
  grant(life: number, record: VmRecord): void {
    this.#life = life
    this.#sequence = 0
    this.record = record
  }

  /** @param answer - called once, with whether the update is known to have happened */
  update(
    life: number,
    sequence: number,
    record: VmRecord,
    answer: (isDone: boolean) => void,
  ): void {
    const { clock, random, coverage } = this.#world
    const delay = (): number => clock.now() + random.below(this.#faults.updateMsMax + 1)
    const isFailing = random.below(1_000) < this.#faults.updateFailure
    const way = isFailing ? WAYS_TO_FAIL[random.below(WAYS_TO_FAIL.length)] : 'done'
    coverage.hit(`update: ${way}`)
    if (way === 'never') {
      clock.schedule(delay(), () => answer(false))
    } else if (way === 'later') {
      // The update is still in flight when it is reported as failed. A later one supersedes it.
      clock.schedule(delay(), () => answer(false))
      clock.schedule(delay() + random.below(200), () => this.#commit(life, sequence, record))
    } else {
      clock.schedule(delay(), () => {
        this.#commit(life, sequence, record)
        clock.schedule(delay(), () => answer(way === 'done'))
      })
    }
  }

  #commit(life: number, sequence: number, record: VmRecord): void {
    if (life !== this.#life || sequence <= this.#sequence) {
      this.#world.coverage.hit('update: superseded')
      return
    }
    this.#sequence = sequence
    this.record = record
    const { clock, trace } = this.#world
    const { state, inSync, isWaiting = false } = record
    const text = `${state} ${inSync.join()}${isWaiting ? ' waiting' : ''}`
    trace.add(`${clock.now()} record ${life} ${sequence} ${text}`)
    this.onCommit()
  }

  onCommit: () => void = () => {}
}

/** A failed update is never applied, applied before the failure is reported, or applied later. */
const WAYS_TO_FAIL = ['never', 'done, not answered', 'later'] as const
