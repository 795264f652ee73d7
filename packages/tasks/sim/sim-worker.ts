import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import { MODULE_CACHE_BYTES_MAX, MODULE_CACHE_ENTRIES_MAX } from '../src/constants.ts'
import type {
  DispatchEffect,
  DispatchInput,
  TaskDemand,
  WorkerAnswer,
  WorkerOffer,
} from '../src/core/dispatch-types.ts'
import { ModuleCache } from '../src/core/module-cache.ts'

/** A message to a worker. An assignment includes the task's demand. */
export type Told =
  | (Extract<DispatchEffect, { type: 'assign' }> & { readonly demand: TaskDemand })
  | Extract<DispatchEffect, { type: 'withdraw' | 'ping' }>

/** A message from a worker, without the worker's number. */
type Said = DispatchInput extends infer Input
  ? Input extends { readonly worker: number }
    ? Omit<Input, 'worker'>
    : never
  : never

/** How a task behaves on the worker that runs it. */
export type Nature = 'good' | 'traps' | 'kills'

export interface SimWorkerInit {
  readonly id: number
  readonly node: NodeId
  readonly offer: WorkerOffer
  readonly areFaultsOver: () => boolean
  readonly natureOf: (task: number) => Nature
  /** Delivers an input to the dispatcher while the channel is open. */
  readonly hear: (input: DispatchInput) => void
  readonly onDeath: () => void
}

interface Run {
  readonly cancel: () => void
  /** If true, the worker responds to neither the task nor its withdrawal. */
  readonly isKept: boolean
}

/** A simulated worker and its channel. Messages are delayed, ordered, and lost with the channel. */
export class SimWorker {
  readonly #world: World
  readonly #init: SimWorkerInit
  readonly #runs: Map<number, Run> = new Map()
  readonly #moduleCache = new ModuleCache<true>({
    bytesMax: MODULE_CACHE_BYTES_MAX,
    modulesMax: MODULE_CACHE_ENTRIES_MAX,
  })
  #isOver = false
  #frozenUntil = 0
  #arrivals = { here: 0, there: 0 }

  constructor(world: World, init: SimWorkerInit) {
    this.#world = world
    this.#init = init
    this.#say({ type: 'offer', offer: init.offer })
  }

  get node(): NodeId {
    return this.#init.node
  }

  get isOver(): boolean {
    return this.#isOver
  }

  tell(told: Told): void {
    this.#deliver('here', () => this.#receive(told))
  }

  /** Crashes the worker. The dispatcher either learns of it soon, or notices only the silence. */
  die(): void {
    if (this.#isOver) return
    const { clock, random, coverage } = this.#world
    this.drop()
    const isSeen = random.below(2) === 0
    coverage.hit(isSeen ? 'death seen' : 'death unseen')
    const { id, hear, onDeath } = this.#init
    if (isSeen) {
      clock.schedule(clock.now() + random.below(200), () => hear({ type: 'lost', worker: id }))
    }
    onDeath()
  }

  /** Delays all messages in both directions for `ms`, and then delivers them at once. */
  freeze(ms: number): void {
    this.#world.coverage.hit('frozen')
    this.#frozenUntil = this.#world.clock.now() + ms
  }

  /** Closes the channel and cancels all running tasks. */
  drop(): void {
    this.#isOver = true
    for (const { cancel } of this.#runs.values()) cancel()
    this.#runs.clear()
  }

  #receive(told: Told): void {
    switch (told.type) {
      case 'ping':
        return this.#say({ type: 'pong', nonce: told.nonce })
      case 'withdraw': {
        const run = this.#runs.get(told.assignment)
        if (run === undefined || run.isKept) return // It has responded already, or never will.
        run.cancel()
        const answer = { type: 'failure', code: 'ERR_TASKS_WITHDRAWN', why: '' } as const
        return this.#answer(told.assignment, answer)
      }
      case 'assign':
        return this.#begin(told)
    }
  }

  #begin({ assignment, task, demand, sendsModule }: Extract<Told, { type: 'assign' }>): void {
    const { clock, random, coverage } = this.#world
    const { slots } = this.#init.offer
    assert.ok(this.#runs.size < slots, `more than ${slots} tasks at ${this.node}`)
    if (sendsModule) this.#moduleCache.put(demand.module, true, demand.moduleBytes)
    assert.ok(this.#moduleCache.use(demand.module), 'a task without its module')
    const nature = this.#init.natureOf(task)
    if (nature === 'kills') {
      coverage.hit('killed by a task')
      return this.die()
    }
    const luck = this.#init.areFaultsOver() ? 100 : random.below(100)
    if (luck < 4) {
      coverage.hit(luck < 1 ? 'keeps a task for ever' : 'forgets a task')
      this.#runs.set(assignment, { cancel: () => {}, isKept: luck < 1 })
      return
    }
    let answer: WorkerAnswer = { type: 'output', output: Uint8Array.of(task % 251) }
    if (nature === 'traps') answer = { type: 'failure', code: 'ERR_TASKS_TRAP', why: 'it is so' }
    if (luck < 12) answer = { type: 'failure', code: 'ERR_TASKS_QUEUE_FULL', why: 'busy' }
    const cancel = clock.schedule(clock.now() + random.below(300), () =>
      this.#answer(assignment, answer),
    )
    this.#runs.set(assignment, { cancel, isKept: false })
  }

  #answer(assignment: number, answer: WorkerAnswer): void {
    const { random, coverage } = this.#world
    this.#runs.delete(assignment)
    this.#say({ type: 'answer', assignment, answer })
    if (!this.#init.areFaultsOver() && random.below(20) === 0) {
      coverage.hit('answered twice')
      this.#say({ type: 'answer', assignment, answer })
    }
    this.#say({ type: 'load', othersCount: random.below(3) })
  }

  #say(said: Said): void {
    this.#deliver('there', () => this.#init.hear({ ...said, worker: this.#init.id }))
  }

  #deliver(way: 'here' | 'there', action: () => void): void {
    const { clock, random } = this.#world
    const at = Math.max(clock.now() + 1 + random.below(40), this.#frozenUntil, this.#arrivals[way])
    this.#arrivals[way] = at
    clock.schedule(at, () => {
      if (this.#isOver) return
      if (clock.now() < this.#frozenUntil) this.#deliver(way, action)
      else action()
    })
  }
}
