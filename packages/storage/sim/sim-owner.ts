/** The real core of an owner, with its connections and lease. It is never told of a successor. */
import type { NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { Delegation, Outcome, OwnerEffect } from '../src/core/owner/owner-state.ts'
import { type Operation, Owner, type OwnerInput } from '../src/core/owner/owner.ts'
import type { Request } from '../src/core/messages.ts'
import type { VolumeRecord } from '../src/core/record.ts'
import { SimFastPath, type SimLane } from './sim-fast-path.ts'
import { type DeputyOrder, type SimMachine, SIZES, type Stage } from './sim-machine.ts'
import type { StorageOracle } from './storage-oracle.ts'

export const SLOW_MS = 400

export interface Cluster extends Stage {
  /** The machines by each id that they have had. */
  readonly machines: Map<NodeId, SimMachine>
  readonly oracle: StorageOracle
  epoch: bigint
  grantorAwayUntil: number
  lastSession: number
}

interface Line {
  send(id: number, request: Request): void
  close(): void
}

const isOrdinary = (operation: Operation): operation is DeputyOrder =>
  ['read', 'write', 'flush'].includes(operation.type)

export class SimOwner {
  isOpen = false
  isDead = false
  /**
   * Whether a write was acknowledged, which implies that every in-sync replica has caught up with
   * this owner.
   */
  hasWritten = false
  frozenUntil = 0
  /** The number of moves that have no answer yet. */
  movesCount = 0
  readonly #cluster: Cluster
  readonly #epoch: bigint
  readonly #core: Owner
  readonly #alarm: Alarm
  readonly #lines = new Map<number, Line>()
  readonly #answers = new Map<number, (outcome: Outcome) => void>()
  #lastId = 0
  #fastPath: SimFastPath | undefined

  constructor(cluster: Cluster, self: NodeId) {
    const { clock, oracle } = cluster
    const { record } = oracle
    this.#cluster = cluster
    const epoch = (this.#epoch = ++cluster.epoch)
    const config = { ...SIZES, self, epoch, record, slowMs: SLOW_MS, unixOffsetMs: 0 }
    this.#core = new Owner(config, clock.now())
    this.#alarm = new Alarm(() => this.#step({ type: 'tick' }), clock)
    this.begin({ type: 'open' }, () => {
      this.isOpen = true
      cluster.coverage.hit('opened')
      oracle.opened(record.copiesMin === 1)
    })
  }

  get sizeBytes(): number {
    return this.#core.record.sizeBytes
  }

  get unanswered(): number {
    return this.#answers.size
  }

  /** @returns a function that cancels the operation */
  begin(operation: Operation, answer: (outcome: Outcome) => void = () => {}): () => void {
    const id = ++this.#lastId
    if (operation.type === 'move') this.movesCount++
    this.#answers.set(id, (outcome) => {
      if (operation.type === 'move') this.movesCount--
      this.hasWritten ||= operation.type === 'write'
      answer(outcome)
    })
    if (this.#fastPath && !this.isDead && isOrdinary(operation)) this.#fastPath.begin(id, operation)
    else this.#step({ type: 'begin', id, operation })
    return () => {
      if (this.#answers.delete(id)) this.#step({ type: 'cancel', id })
    }
  }

  /**
   * Requests a delegation at any moment, since the core must know when to refuse.
   * @returns whether it made the request
   */
  askForDelegation(): boolean {
    if (this.#fastPath || !this.isOpen) return false
    const cancel = this.begin({ type: 'lend', loan: ++this.#cluster.lastSession })
    this.#cluster.clock.schedule(this.#cluster.clock.now() + SLOW_MS / 4, cancel)
    return true
  }

  die(): void {
    this.isDead = true
    for (const line of this.#lines.values()) line.close()
  }

  #step(input: OwnerInput): void {
    if (this.isDead) return
    for (const effect of this.#core.step(input, this.#cluster.clock.now())) {
      if (!this.isDead) this.#execute(effect)
    }
    this.#alarm.set(this.#core.nextDeadline())
  }

  #execute(effect: OwnerEffect): void {
    const { coverage, trace, clock, epoch } = this.#cluster
    switch (effect.type) {
      case 'connect':
        return void this.#lines.set(effect.session, this.#connect(effect.session, effect.node))
      case 'send':
        return this.#lines.get(effect.session)?.send(effect.id, effect.request)
      case 'disconnect':
        this.#lines.get(effect.session)?.close()
        return void this.#lines.delete(effect.session)
      case 'lend':
        return this.#lend(effect.delegation)
      case 'recall':
        return this.#recall()
      case 'record':
        return this.#write(effect.record)
      case 'answer':
        trace.add(`${clock.now()} ${effect.id}`)
        // The driver answers only while the lease lasts.
        if (epoch === this.#epoch) this.#answers.get(effect.id)?.(effect.outcome)
        return void this.#answers.delete(effect.id)
      case 'waiting':
        return coverage.hit(`waiting: ${effect.reason ?? 'over'}`)
      case 'copying':
        return
      case 'damaged':
        return coverage.hit('damaged everywhere')
      case 'ended':
        coverage.hit(`ended: ${effect.fault}`)
        return this.die()
    }
  }

  #lend({ loan, nodes }: Delegation): void {
    const { clock, coverage, machines, oracle } = this.#cluster
    const lanes = nodes.map((node): SimLane => {
      const machine = machines.get(node)!
      const there = this.#lane(() => Math.max(machine.frozenUntil, this.frozenUntil))
      const back = this.#lane(() => this.frozenUntil)
      return (order, onReply) =>
        there(() => {
          const reply = machine.obey(loan, order)
          if (reply.type !== 'fault') oracle.obeyed(machine, this.#epoch)
          back(() => this.isDead || onReply(reply))
        })
    })
    const answer = (id: number, outcome: Outcome): void => {
      coverage.hit('a deputy answered')
      this.#execute({ type: 'answer', id, outcome })
    }
    this.#fastPath = new SimFastPath(
      { answer, now: () => clock.now(), stop: () => this.#recall() },
      lanes,
    )
  }

  #recall(): void {
    const { account, open } = this.#fastPath!.recall()
    this.#fastPath = undefined
    this.#step({ type: 'returned', account })
    if (open.length > 0) this.#cluster.coverage.hit('handed back unanswered')
    for (const [id, operation] of open) this.#step({ type: 'begin', id, operation })
  }

  #write(record: VolumeRecord): void {
    const cluster = this.#cluster
    const later = this.#lane(() => cluster.grantorAwayUntil)
    later(() => {
      if (cluster.epoch !== this.#epoch) return
      for (const { state } of record.copies) cluster.coverage.hit(`recorded: ${state}`)
      if (record.continuity > cluster.oracle.record.continuity) cluster.coverage.hit('writes lost')
      cluster.oracle.recorded(record)
      later(() => this.#step({ type: 'recorded' }))
    })
  }

  /** Returns a lane that delivers with delays, but in order. */
  #lane(notBefore: () => number): (arrive: () => void) => void {
    const { clock, random } = this.#cluster
    let at = 0
    return (arrive) => {
      at = Math.max(
        at,
        Math.max(clock.now(), notBefore()) + random.below(random.below(30) ? 5 : 80),
      )
      clock.schedule(at, arrive)
    }
  }

  #connect(own: number, node: NodeId): Line {
    const { clock, machines, oracle } = this.#cluster
    const machine = machines.get(node)!
    const session = ++this.#cluster.lastSession
    const there = this.#lane(() => Math.max(machine.frozenUntil, this.frozenUntil))
    const back = this.#lane(() => this.frozenUntil)
    const lose = (): void => back(() => this.#step({ type: 'lost', session: own }))
    there(() => {
      if (clock.now() < machine.downUntil || machine.node !== node) return lose()
      machine.sessions.set(session, {
        lose,
        reply: (id, reply) => {
          if (reply.type !== 'fault') oracle.obeyed(machine, this.#epoch)
          back(() => this.#step({ type: 'reply', session: own, id, reply }))
        },
      })
    })
    return {
      send: (id, request) =>
        there(() => {
          if (machine.sessions.has(session)) machine.step({ type: 'request', session, id, request })
        }),
      close: () =>
        there(() => {
          if (machine.sessions.delete(session)) machine.step({ type: 'ended', session })
        }),
    }
  }
}
