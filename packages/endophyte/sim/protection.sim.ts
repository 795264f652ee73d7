/**
 * Simulates output commit under faults. Record updates are late, fail, or take effect despite
 * failing. Standbys join, leave, and return with or without their image. The active host fails at
 * any moment and another takes over. Guests shut down.
 *
 * After every step, each node that the stored record names must have all released output. Once the
 * faults end, all remaining standbys must be in the record, and output must flow. Without standbys
 * it keeps flowing, or under `hold` stops until they return.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { ProtectionCore, type UnprotectedPolicy } from '../src/core/checkpoint/protection.ts'
import { holdersIn, type VmRecord } from '../src/core/vm-record.ts'
import { Active } from './protection-active.ts'
import { type Faults, Grantor, Judge, Node } from './protection-world.ts'

export const name = 'protection'

const FAULTS_MS = 6_000
/** The time allowed for all standbys to return, be filled and receive two checkpoints. */
const HEALING_MS = 3_000
const STEPS_MAX = 200_000
/** The longest remaining duration of a failed active host's lease. */
const LEASE_MS_MAX = 300
/** The time within which output is released if nothing fails. */
const FLOW_MS = 500

class Cluster {
  readonly #world: World
  readonly #faults: Faults
  readonly #Core: typeof ProtectionCore
  readonly #policy: UnprotectedPolicy
  readonly nodes: readonly Node[]
  readonly grantor: Grantor
  readonly judge: Judge
  active: Active | undefined
  #life = 0
  /** True if standbys no longer return. */
  isDeserted = false

  constructor(
    world: World,
    faults: Faults,
    Core: typeof ProtectionCore,
    policy: UnprotectedPolicy,
  ) {
    this.#world = world
    this.#faults = faults
    this.#Core = Core
    this.#policy = policy
    const count = 2 + world.random.below(3)
    this.nodes = Array.from({ length: count }, (_, index) => new Node(`n${index}` as NodeId))
    this.grantor = new Grantor(world, faults)
    this.judge = new Judge(world, this.nodes, this.grantor, policy)
    this.grantor.onCommit = () => this.judge.check()
    this.#startFromNothing()
    this.#sometimes(
      () => 60,
      () => this.#return(),
    )
    this.#sometimes(
      () => faults.departureMs,
      () => this.#depart(),
    )
    this.#sometimes(
      () => faults.crashMs,
      () => this.#crash(),
    )
    this.#sometimes(
      () => faults.shutdownMs,
      () => this.#shutDown(),
    )
  }

  /** All nodes except the active one. */
  get standbys(): readonly NodeId[] {
    return this.nodes.filter(({ phase }) => phase !== 'active').map(({ id }) => id)
  }

  #shutDown(): void {
    const { active } = this
    if (active === undefined || active.isShutDown) return
    active.shutDown()
    const { clock, random } = this.#world
    // Sometimes crash the host before the record shows the shutdown.
    if (this.#faults.crashMs === undefined || random.below(2) === 0) return
    clock.schedule(clock.now() + random.below(2 * this.#faults.updateMsMax), () => {
      if (this.active === active) this.#crash()
    })
  }

  /** Removes all standbys permanently. */
  desert(): void {
    this.isDeserted = true
    for (const node of this.nodes) if (this.#isAttached(node)) this.#leave(node)
  }

  #isAttached(node: Node): boolean {
    return node.phase !== 'away' && node.phase !== 'active'
  }

  /** @param meanMs - called each time; undefined suspends the action */
  #sometimes(meanMs: () => number | undefined, action: () => void): void {
    const { clock, random } = this.#world
    const again = (): void => {
      const mean = meanMs()
      clock.schedule(clock.now() + 1 + random.below(2 * (mean ?? 500)), () => {
        if (mean !== undefined && meanMs() !== undefined) action()
        again()
      })
    }
    again()
  }

  #run(life: number, record: VmRecord, node: Node): void {
    this.grantor.grant(life, record)
    this.judge.check()
    const parent = node.image
    node.restart()
    node.phase = 'active'
    this.active = new Active(
      {
        world: this.#world,
        faults: this.#faults,
        judge: this.judge,
        grantor: this.grantor,
        onStopped: () => this.#stopped(),
      },
      new this.#Core(record, this.#policy),
      life,
      parent,
    )
  }

  #startFromNothing(): void {
    this.judge.reset()
    for (const node of this.nodes) node.restart()
    const [first] = this.nodes
    if (first === undefined) return
    const isWaiting = this.#policy === 'hold'
    const record: VmRecord = { state: 'running', inSync: [], ...(isWaiting && { isWaiting }) }
    this.#run(++this.#life, record, first)
  }

  #stopped(): void {
    const { active } = this
    if (active === undefined) return
    // Use a separate turn, as a real shell would, because more effects of this step may follow.
    const { clock } = this.#world
    clock.schedule(clock.now(), () => {
      assert.equal(this.judge.seenOf(active.life), active.printed, 'the last words were not seen')
      this.#world.coverage.hit('ended in order')
      active.crash()
      this.#startFromNothing()
    })
    this.active = undefined
  }

  #crash(): void {
    const { active } = this
    if (active === undefined) return
    const { clock, coverage, random } = this.#world
    active.crash()
    this.active = undefined
    coverage.hit(active.isShutDown ? 'crashes after shutdown' : 'crashes')
    for (const node of this.nodes) {
      if (node.phase === 'active') node.restart()
      else node.leave()
    }
    clock.schedule(clock.now() + random.below(LEASE_MS_MAX), () => this.#takeOver())
  }

  #takeOver(): void {
    const { coverage, random } = this.#world
    const { record } = this.grantor
    this.judge.check()
    const able = this.nodes.filter(({ id, image }) => image && record.inSync.includes(id))
    const node = able[random.below(Math.max(able.length, 1))]
    if (record.state === 'stopped' || node === undefined) {
      coverage.hit(record.state === 'stopped' ? 'nobody restarts it' : 'nobody may take over')
      this.#startFromNothing()
      return
    }
    coverage.hit('takeovers')
    // The record is kept unchanged, since every node that it names has all released output.
    this.#run(++this.#life, record, node)
  }

  #return(): void {
    const { active } = this
    if (active === undefined || this.isDeserted) return
    const { random } = this.#world
    const away = this.nodes.filter(({ phase }) => phase === 'away')
    const node = away[random.below(Math.max(away.length, 1))]
    if (node === undefined) return
    // The active host recognizes only checkpoints of its own life.
    const isKnown = node.image?.life === active.life
    active.attach(node, isKnown && random.below(2) === 0)
  }

  #depart(): void {
    const { active } = this
    const { coverage, random } = this.#world
    const node = this.nodes[random.below(this.nodes.length)]
    if (node === undefined || active === undefined || !this.#isAttached(node)) return
    if (random.below(4) === 0) {
      active.refill(node)
      return
    }
    if (random.below(2) === 0) {
      coverage.hit('standby restarted')
      node.forget()
    } else {
      coverage.hit('link lost')
    }
    this.#leave(node)
  }

  /**
   * Disconnects a standby. Messages in flight are lost at once, and the active host learns later.
   */
  #leave(node: Node): void {
    const { active } = this
    const { clock, random } = this.#world
    const session = ++node.session
    node.phase = 'filling' // The active host still considers it attached.
    clock.schedule(clock.now() + random.below(this.#faults.delayMsMax + 1), () => {
      if (node.session !== session || this.active !== active) return
      node.leave()
      active?.detach(node)
    })
  }
}

function swarm(random: World['random']): Faults {
  const some = (value: number): number | undefined => (random.below(3) === 0 ? undefined : value)
  return {
    updateFailure: some(1 + random.below(700)) ?? 0,
    departureMs: some(50 + random.below(600)),
    crashMs: some(400 + random.below(3_000)),
    shutdownMs: random.below(4) === 0 ? 1_000 + random.below(3_000) : undefined,
    delayMsMax: 1 + random.below(40),
    updateMsMax: 1 + random.below(random.below(2) === 0 ? 10 : 200),
  }
}

/** @param Core - a replacement with a known bug that the simulation must find */
export function simulate(
  seed: number,
  Core: typeof ProtectionCore = ProtectionCore,
): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random } = world
  const faults = swarm(random.fork('faults'))
  const policy = random.fork('policy').below(2) === 0 ? 'continue' : 'hold'
  world.coverage.hit(`unprotected: ${policy}`)
  const cluster = new Cluster(world, faults, Core, policy)
  clock.advanceSync(FAULTS_MS, { stepsMax: STEPS_MAX })
  const calm: Faults = {
    updateFailure: 0,
    departureMs: undefined,
    crashMs: undefined,
    shutdownMs: undefined,
    delayMsMax: 3,
    updateMsMax: 3,
  }
  Object.assign(faults, calm)
  clock.advanceSync(HEALING_MS, { stepsMax: STEPS_MAX })
  const { active, standbys, grantor } = cluster
  assert.ok(active !== undefined, 'nothing runs')
  const flows = (when: string): void => {
    const { printed } = active
    clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
    assert.ok(cluster.judge.seenOf(active.life) >= printed, `output does not flow ${when}`)
    assert.ok(active.printed > printed, 'the guest stands still')
  }
  const members = (ids: readonly NodeId[]): string => [...ids].sort().join()
  const isComplete = (): void => {
    const holders = members(holdersIn(grantor.record))
    assert.equal(holders, members(standbys), 'the record is not complete')
  }
  isComplete()
  flows('with standbys')
  cluster.desert()
  clock.advanceSync(HEALING_MS, { stepsMax: STEPS_MAX })
  assert.equal(members(holdersIn(grantor.record)), '', 'the record names who is gone')
  if (policy === 'continue') {
    flows('without standbys')
    assert.equal(cluster.judge.seenOf(active.life), active.printed, 'output does not pass at once')
    return world.result()
  }
  assert.ok(grantor.record.inSync.length > 0, 'nobody may take over who could')
  const seen = cluster.judge.seenOf(active.life)
  clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
  assert.equal(cluster.judge.seenOf(active.life), seen, 'output is not held')
  cluster.isDeserted = false
  clock.advanceSync(HEALING_MS, { stepsMax: STEPS_MAX })
  isComplete()
  flows('with standbys again')
  return world.result()
}
