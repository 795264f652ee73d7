/** Checks the invariants of INTERNALS.md against what users were told and what the disks hold. */
import type { NodeId } from '@mycelium/interface'
import { isInSync, type VolumeRecord } from '../src/core/record.ts'
import { BLOCKS_MAX, type SimMachine } from './sim-machine.ts'

export function demand(holds: boolean, what: string): void {
  if (!holds) throw new Error(`violated: ${what}`)
}

interface SeenSnapshot {
  readonly tags: (number | undefined)[]
  readonly machines: Set<SimMachine>
}

/**
 * Identifies writes by their tags. Time is counted in calls, so that all events are totally
 * ordered.
 */
export class StorageOracle {
  record: VolumeRecord
  readonly #machines: ReadonlyMap<NodeId, SimMachine>
  /**
   * For each block, when each write to it ended: it was acknowledged, or its owner was replaced.
   */
  readonly #writes = Array.from({ length: BLOCKS_MAX }, () => [{ tag: 0, endedAt: 0 }])
  readonly #promised = new Map<string, bigint>()
  /**
   * For each block, when the latest acknowledged or flushed write began. Writes that ended before
   * must not be visible.
   */
  #answered: number[] = new Array<number>(BLOCKS_MAX).fill(0)
  #flushed: number[] = [...this.#answered]
  /** For each snapshot, its blocks as they were first seen, and the machines that were checked. */
  readonly #snapshots = new Map<string, SeenSnapshot>()
  #time = 0

  constructor(machines: ReadonlyMap<NodeId, SimMachine>, record: VolumeRecord) {
    this.#machines = machines
    this.record = record
  }

  /** Returns the replicas that are recorded as in sync and still have the recorded disk. */
  inSync(record: VolumeRecord = this.record): { machine: SimMachine; isIntact: boolean }[] {
    return record.copies.filter(isInSync).flatMap(({ node, disk, boot }) => {
      const machine = this.#machines.get(node)!
      return machine.header?.disk === disk ? [{ machine, isIntact: machine.boot === boot }] : []
    })
  }

  /** @returns a function to call with the response, as the next two methods do */
  write(blocks: readonly number[], tag: number): () => void {
    const [beganAt, write] = [++this.#time, { tag, endedAt: Infinity }]
    for (const block of blocks) this.#writes[block]!.push(write)
    return () => {
      write.endedAt = Math.min(write.endedAt, ++this.#time)
      for (const block of blocks) this.#answered[block] = Math.max(this.#answered[block]!, beganAt)
      this.#checkCaches('3, a write was answered that a copy in sync lacks')
    }
  }

  flush(): () => void {
    const before = [...this.#answered]
    return () => {
      this.#flushed = this.#flushed.map((at, block) => Math.max(at, before[block]!))
      this.check()
    }
  }

  read(blocks: readonly number[]): (tags: Uint16Array) => void {
    const before = [...this.#answered]
    return (tags) =>
      demand(
        blocks.every((block, at) => this.#isFresh(block, tags[at]!, before)),
        '7, a read lacks an answered write',
      )
  }

  snapshot(id: string): (nodes: readonly NodeId[]) => void {
    const before = [...this.#answered]
    return (nodes) => {
      this.#checkSnapshots()
      if (nodes.length === 0) return
      const isFresh = (tag: number | undefined, block: number): boolean =>
        tag === undefined || this.#isFresh(block, tag, before)
      const tags = this.#snapshots.get(id)?.tags ?? []
      demand(tags.every(isFresh), '10, a snapshot lacks an answered write')
    }
  }

  obeyed({ name, header }: SimMachine, epoch: bigint): void {
    const key = `${name} ${header?.disk}`
    demand(!header || epoch >= (this.#promised.get(key) ?? 0n), '2, a copy obeyed an old epoch')
    this.#promised.set(key, epoch)
  }

  recorded(record: VolumeRecord): void {
    demand(record.copies.filter(isInSync).length >= record.copiesMin, '9, too few are in sync')
    if (record.continuity > this.record.continuity) {
      demand(
        this.record.copies.some(({ node, boot }) => this.#machines.get(node)!.boot !== boot),
        '6, a loss without a reboot',
      )
      this.#answered = [...this.#flushed]
    }
    this.record = record
    this.check()
  }

  /** @param isWhole - whether the owner has heard from all in-sync replicas */
  opened(isWhole: boolean): void {
    if (!isWhole) return
    const now = ++this.#time
    for (const write of this.#writes.flat()) write.endedAt = Math.min(write.endedAt, now)
    this.checkEqual('4, copies differ after a failover')
    for (const { machine } of this.inSync()) {
      demand(
        this.#has(machine, machine.cache, this.#answered),
        '6, writes are lost, and nobody says so',
      )
    }
  }

  check(): void {
    this.#checkSnapshots()
    this.#checkCaches('1, a copy in sync lacks an answered write')
    for (const { machine } of this.inSync()) {
      demand(
        this.#has(machine, machine.platter, this.#flushed),
        '5, a flushed write is not durable',
      )
    }
  }

  checkEqual(what: string): void {
    const machines = this.inSync().map(({ machine }) => machine)
    for (let block = 0; block < BLOCKS_MAX; block++) {
      const tags = machines
        .filter(({ rotten }) => !rotten.has(block))
        .map(({ cache }) => cache[block])
      demand(new Set(tags).size <= 1, what)
    }
  }

  #checkSnapshots(): void {
    for (const machine of this.#machines.values()) {
      for (const [id, tags] of machine.snapshots) {
        const seen = this.#snapshots.get(id) ?? { tags: [...tags], machines: new Set() }
        if (seen.machines.has(machine)) continue
        this.#snapshots.set(id, seen)
        seen.machines.add(machine)
        const isEqual = (tag: number | undefined, block: number): boolean =>
          tag === undefined || tag === (seen.tags[block] ??= tag)
        demand(tags.every(isEqual), '10, a snapshot differs between copies')
      }
    }
  }

  #checkCaches(what: string): void {
    for (const { machine, isIntact } of this.inSync()) {
      demand(!isIntact || this.#has(machine, machine.cache, this.#answered), what)
    }
  }

  #has({ rotten }: SimMachine, tags: Uint16Array, floor: readonly number[]): boolean {
    return tags.every((tag, block) => rotten.has(block) || this.#isFresh(block, tag, floor))
  }

  #isFresh(block: number, tag: number, floor: readonly number[]): boolean {
    return (
      this.#writes[block]!.findLast((one) => one.tag === tag && one.endedAt >= floor[block]!) !==
      undefined
    )
  }
}
