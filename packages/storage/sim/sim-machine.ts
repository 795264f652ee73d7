/**
 * A machine with one replica: the real core on a disk that is slow, fills up, corrupts data and
 * loses power.
 */
import type { NodeId, Random } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { Coverage, Trace, VirtualClock } from '@mycelium/simulator'
import {
  type DiskOperation,
  type DiskResult,
  ReplicaCore,
  type ReplicaHeader,
  type ReplicaInput,
} from '../src/core/replica.ts'
import {
  type Change,
  DAMAGED,
  DONE,
  faultOf,
  partsOf,
  type Query,
  type Range,
  regionsOf,
  type Reply,
} from '../src/core/messages.ts'

/** A block holds the number of the write that produced it. */
export const BLOCK = 2
export const SIZES = {
  blockBytes: 2,
  chunkBytes: 4,
  regionBytes: 8,
  pieceBytes: 6,
  logBytesMax: 48,
} as const
export const BLOCKS_MAX = 40

export interface Stage {
  readonly clock: VirtualClock
  readonly random: Random
  readonly coverage: Coverage
  readonly trace: Trace
}

export type DeputyOrder =
  | Extract<Change, { type: 'write' }>
  | (Query & { readonly type: 'read' })
  | { readonly type: 'flush' }

export const blocksOf = ({ offset, length }: Range): number[] =>
  Array.from({ length: length / BLOCK }, (_, at) => offset / BLOCK + at)
export const tagsOf = (bytes: Uint8Array): Uint16Array => new Uint16Array(bytes.slice().buffer)
export const bytesOf = (tags: readonly number[]): Uint8Array =>
  new Uint8Array(Uint16Array.from(tags).buffer)

export class SimMachine {
  /** Its first id, which names it for good. */
  readonly name: NodeId
  /** The id under which it is reached. A replaced key changes it. */
  node: NodeId
  readonly cache: Uint16Array = new Uint16Array(BLOCKS_MAX)
  readonly platter: Uint16Array = new Uint16Array(BLOCKS_MAX)
  readonly rotten: Set<number> = new Set()
  readonly sessions: Map<number, { reply(id: number, reply: Reply): void; lose(): void }> =
    new Map()
  /** The content of each snapshot. A block that was damaged when it was taken is undefined. */
  readonly snapshots: Map<string, readonly (number | undefined)[]> = new Map()
  header: ReplicaHeader | undefined
  marks: Set<number> = new Set()
  boot = 'boot'
  downUntil = 0
  frozenUntil = 0
  fullUntil = 0
  failsNextFlush = false
  readonly #stage: Stage
  readonly #dirty = new Set<number>()
  readonly #alarm: Alarm
  #core = new ReplicaCore(this.boot, SIZES.regionBytes)
  #lastName = 0
  /** `loan` is 0 after the first refusal. */
  #lent: { loan: number; readonly marked: number[] } | undefined
  /** Whether a fast-path flush has failed. All later flushes of this process then fail too. */
  #isPoisoned = false

  constructor(stage: Stage, node: NodeId) {
    this.#stage = stage
    this.name = this.node = node
    this.#alarm = new Alarm(() => this.step({ type: 'tick' }), stage.clock)
  }

  get hasFailed(): boolean {
    return this.#core.hasFailed || this.#isPoisoned || this.header?.failedBoot === this.boot
  }

  step(input: ReplicaInput): void {
    const { clock, random } = this.#stage
    const core = this.#core
    for (const effect of core.step(input, clock.now())) {
      if (effect.type === 'reply') {
        this.sessions.get(effect.session)?.reply(effect.id, effect.reply)
        continue
      }
      const at = Math.max(clock.now(), this.frozenUntil) + random.below(random.below(8) ? 4 : 30)
      clock.schedule(at, () => {
        if (core === this.#core)
          this.step({ type: 'disk', id: effect.id, result: this.#do(effect.operation) })
      })
    }
    this.#alarm.set(core.nextDeadline())
  }

  /** Mirrors native/src/storage/borrowed_image.cc. */
  obey(loan: number, order: DeputyOrder): Reply {
    const lent = this.#lent
    if (lent?.loan !== loan) {
      this.#stage.coverage.hit('a deputy came too late')
      return faultOf('broken')
    }
    const regions = order.type === 'write' ? regionsOf(order, SIZES.regionBytes) : []
    this.#do({ type: 'mark', regions })
    lent.marked.push(...regions)
    const reply = this.#do(order) as Reply
    if (reply.type !== 'fault') return reply
    lent.loan = 0
    this.#isPoisoned ||= order.type === 'flush'
    if (this.#isPoisoned) this.#stage.coverage.hit('a flush of a deputy failed')
    return reply
  }

  /** Kills the process. The page cache survives. */
  kill(downMs: number): void {
    // A failure that has not been recorded yet is lost with the process. ADVANCED.md lists this
    // limit.
    if (this.hasFailed && this.header?.failedBoot !== this.boot) this.#losePower()
    this.#lent = undefined
    this.#isPoisoned = false
    this.#core = new ReplicaCore(this.boot, SIZES.regionBytes)
    this.downUntil = this.#stage.clock.now() + downMs
    for (const session of this.sessions.values()) session.lose()
    this.sessions.clear()
  }

  reboot(downMs: number): void {
    this.#losePower()
    this.kill(downMs)
  }

  wipe(): void {
    this.header = undefined
    for (const blocks of [this.cache, this.platter]) blocks.fill(0)
    for (const set of [this.marks, this.rotten, this.#dirty, this.snapshots]) set.clear()
  }

  #losePower(): void {
    this.#writeBack(() => this.#stage.random.below(2) === 0)
    this.cache.set(this.platter)
    this.boot = `boot${++this.#lastName}`
  }

  #writeBack(isWritten: () => boolean): void {
    for (const block of this.#dirty) if (isWritten()) this.platter[block] = this.cache[block]!
    this.#dirty.clear()
  }

  #read(range: Range): number[] | undefined {
    const blocks = blocksOf(range)
    return blocks.some((at) => this.rotten.has(at))
      ? undefined
      : blocks.map((at) => this.cache[at]!)
  }

  /** A snapshot shares the blocks of the image, so it holds only what is durable there. */
  #snapshot(id: string): Reply {
    const tags = [...this.platter].map((tag, block) => (this.rotten.has(block) ? undefined : tag))
    this.snapshots.set(id, tags)
    return DONE
  }

  #do(operation: DiskOperation): DiskResult {
    const { clock, coverage, random } = this.#stage
    const isFull = clock.now() < this.fullUntil
    switch (operation.type) {
      case 'open':
        this.header ??= { disk: `disk${++this.#lastName}`, promised: 0n, failedBoot: '' }
        return { type: 'opened', header: this.header, marks: [...this.marks], keepsSnapshots: true }
      case 'save':
        if (isFull) return faultOf('full')
        this.header = operation.header
        return DONE
      case 'write':
      case 'zero':
        for (const [at, block] of blocksOf(operation).entries()) {
          if (isFull && random.below(2) === 0) return faultOf('full')
          this.cache[block] = operation.type === 'zero' ? 0 : tagsOf(operation.bytes)[at]!
          this.#dirty.add(block)
          if (this.rotten.delete(block)) coverage.hit('rotten block written')
        }
        return DONE
      case 'flush': {
        const fails = this.failsNextFlush || this.#isPoisoned
        this.failsNextFlush = false
        this.#writeBack(() => !fails)
        return fails ? faultOf('broken') : DONE
      }
      case 'read': {
        const tags = this.#read(operation)
        return tags ? { type: 'data', bytes: bytesOf(tags) } : faultOf('damaged')
      }
      case 'hashes': {
        const chunks = [...partsOf(operation, SIZES.chunkBytes)]
        return { type: 'hashed', hashes: chunks.map((one) => this.#read(one)?.join() ?? DAMAGED) }
      }
      case 'mark':
        for (const region of operation.regions) this.marks.add(region)
        return DONE
      case 'unmark':
        coverage.hit('unmarked')
        this.marks = new Set(operation.keep)
        return DONE
      case 'erase':
        coverage.hit('erased')
        this.wipe()
        return DONE
      case 'lend':
        this.#lent = { loan: operation.loan, marked: [] }
        return DONE
      case 'recall': {
        const regions = this.#lent?.marked ?? []
        this.#lent = undefined
        return { type: 'marked', regions }
      }
      case 'snapshot':
        return isFull ? faultOf('full') : this.#snapshot(operation.snapshot)
      case 'extents':
      case 'grow':
      case 'close':
        return DONE
    }
  }
}
