import { acquireLock, codeOf, ForbiddenError, type Lock } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import {
  NAMESPACES_PREFIX,
  namespaceStore,
  refuseUnknownNamespace,
} from '@mycelium/component/records'
import type { MonotonicMs } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { Permits } from '../by-hash/permits.ts'
import type { TaskManagerDeps } from './task-manager.ts'

/** The most tasks of one namespace that this node has at its workers or in its dispatcher. */
const LOCAL_TASKS_MAX = 64
/** How long a limit that was read stays in force. */
const LIMIT_MS = 1_000
/** How long a slot is reused before other nodes get their turn, and how long it stays idle. */
const TENURE_MS = 5_000
const IDLE_MS = 500
/** A node that waits tries this many slots in each interval. */
const TRIES_PER_POLL = 4
const POLL_INTERVAL_MS = 200
/** How long a node leaves a released slot to others. It exceeds their poll interval. */
const YIELD_MS = 300

type Deps = Pick<TaskManagerDeps, 'askState' | 'clock' | 'leases' | 'random'> &
  Parameters<typeof namespaceStore>[0]

/** The right to run one task. The task must end when `lost` aborts. */
export interface TaskSlot extends AsyncDisposable {
  readonly lost?: AbortSignal
}

interface HeldSlot {
  readonly index: number
  readonly lock: Lock
  readonly takenAt: MonotonicMs
}

/**
 * Enforces a namespace's limit on running tasks across all nodes. A limit of N is N leases, and a
 * task runs only while its node holds one. A busy node reuses a lease for several tasks.
 */
export class NamespaceSlots implements AsyncDisposable {
  readonly #deps: Deps
  readonly #namespace: string
  readonly #local = new Permits(() => LOCAL_TASKS_MAX)
  /** Only the first waiting task looks for a slot. */
  readonly #turn = new Permits(() => 1)
  /** The slots that this node holds or leaves to others. */
  readonly #taken = new Set<number>()
  /** The slots without a task, each with the function that cancels its release. */
  readonly #idle = new Map<HeldSlot, () => void>()
  readonly #releases = new Set<Promise<void>>()
  readonly #stopped = new AbortController()
  #freed = new AbortController()
  #limit: { readonly count: number | undefined; readonly until: MonotonicMs } | undefined

  constructor(deps: Deps, namespace: string) {
    this.#deps = deps
    this.#namespace = namespace
  }

  /**
   * Waits for a slot, in the order of the calls. Rejects with `ERR_NODE_FORBIDDEN` if the limit is
   * 0, and with `ERR_NODE_NOT_READY` without a majority.
   */
  async take(signal: AbortSignal): Promise<TaskSlot> {
    await using ends = new AsyncDisposableStack()
    ends.use(await this.#local.take(signal))
    using _turn = await this.#turn.take(signal)
    const slot = await this.#deps.askState(() => this.#find(signal))
    if (slot) ends.defer(() => this.#giveBack(slot))
    return Object.assign(ends.move(), slot && { lost: slot.lock.lost })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    for (const slot of this.#idle.keys()) this.#release(slot)
    await Promise.all(this.#releases)
  }

  /** Returns nothing if there is no limit. */
  async #find(signal: AbortSignal): Promise<HeldSlot | undefined> {
    const { clock, random } = this.#deps
    for (let pollAt = 0; ;) {
      signal.throwIfAborted()
      const count = await this.#readLimit(signal)
      if (count === undefined) return undefined
      if (count === 0) throw new ForbiddenError(`the namespace ${this.#namespace} may run no tasks`)
      this.#freed = new AbortController()
      for (const [slot, cancel] of this.#idle) {
        if (slot.index >= count || slot.lock.lost.aborted) continue
        cancel()
        this.#idle.delete(slot)
        return slot
      }
      if (clock.now() >= pollAt) {
        const first = random.below(count)
        const all = Array.from({ length: count }, (_, at) => (first + at) % count)
        for (const index of all.filter((one) => !this.#taken.has(one)).slice(0, TRIES_PER_POLL)) {
          const slot = await this.#tryToTake(index)
          if (slot) return slot
        }
        pollAt = clock.now() + POLL_INTERVAL_MS
      }
      await pause(pollAt - clock.now(), AbortSignal.any([signal, this.#freed.signal]), clock)
    }
  }

  async #readLimit(signal: AbortSignal): Promise<number | undefined> {
    const [{ clock }, name] = [this.#deps, this.#namespace]
    if (name === DEFAULT_NAMESPACE) return undefined
    if (this.#limit === undefined || clock.now() >= this.#limit.until) {
      const record = await namespaceStore(this.#deps).read(NAMESPACES_PREFIX + name, { signal })
      const { quota } = record?.value ?? refuseUnknownNamespace(name)
      this.#limit = { count: quota.tasks, until: clock.now() + LIMIT_MS }
    }
    return this.#limit.count
  }

  async #tryToTake(index: number): Promise<HeldSlot | undefined> {
    // The task's signal is left out, because a lease that is granted after an abort would linger.
    const options = { wait: false, signal: this.#stopped.signal }
    try {
      const lock = await acquireLock(this.#deps, `tasks/${this.#namespace}/${index}`, options)
      this.#taken.add(index)
      return { index, lock, takenAt: this.#deps.clock.now() }
    } catch (error) {
      if (codeOf(error) === 'ERR_LEASE_HELD') return undefined
      throw error
    }
  }

  #giveBack(slot: HeldSlot): void {
    const { clock } = this.#deps
    const isOver = slot.lock.signal.aborted || clock.now() >= slot.takenAt + TENURE_MS
    if (isOver) return this.#release(slot)
    this.#idle.set(
      slot,
      clock.schedule(clock.now() + IDLE_MS, () => this.#release(slot)),
    )
    this.#freed.abort()
  }

  #release(slot: HeldSlot): void {
    this.#idle.get(slot)?.()
    this.#idle.delete(slot)
    const release = async (): Promise<void> => {
      await slot.lock[Symbol.asyncDispose]()
      await pause(YIELD_MS, this.#stopped.signal, this.#deps.clock)
      this.#taken.delete(slot.index)
      this.#releases.delete(released)
    }
    const released = release()
    this.#releases.add(released)
  }
}
