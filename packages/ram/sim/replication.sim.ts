/**
 * Simulates a primary and its standbys, first with faults and then without. A standby that holds a
 * checkpoint must have its exact image, and all must be in sync soon after the faults end.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { SimulationResult } from '@mycelium/simulator'
import { InvariantChecker } from './invariant-checker.ts'
import { ToyStandby } from './toy-standby.ts'
import { PAGES } from './toy-memory.ts'
import { ToyPrimary } from './toy-primary.ts'
import { Session } from './toy-session.ts'
import { chance, type Faults, makeRecords, type ToyWorld } from './toy-world.ts'

export const name = 'replication'

const FAULTS_MS = 4_000
/** The time allowed for all standbys to reconnect, compare and fill. */
const HEALING_MS = 6_000
/** The delay between attempts to connect. */
const CONNECT_MS = 40
/** More events than this in one seed are a livelock. */
const STEPS_MAX = 400_000
/** The number of final checkpoints that every standby must acknowledge. */
const CALM_EPOCHS = 3

const NO_FAULTS: Faults = {
  delayMsMax: 5,
  workMsMax: 2,
  drop: 0,
  duplicate: 0,
  swap: 0,
  corrupt: 0,
  sessionLoss: 0,
  standbyCrash: 0,
  promotion: 0,
  zombie: 0,
  rejection: 0,
}

/** Picks a random subset of the faults, each with a random rate. */
function swarm({ random }: Pick<ToyWorld, 'random'>): Faults {
  const some = (perMilleMax: number): number =>
    random.below(2) === 0 ? 0 : 1 + random.below(perMilleMax)
  return {
    delayMsMax: 1 + random.below(30),
    workMsMax: random.below(8),
    drop: some(8),
    duplicate: some(8),
    swap: some(8),
    corrupt: some(8),
    sessionLoss: some(800),
    standbyCrash: some(300),
    promotion: some(800),
    zombie: some(1000),
    rejection: some(30),
  }
}

class Cluster {
  readonly #world: ToyWorld
  readonly #random: ToyWorld['random']
  readonly #sessions: Session[] = []
  #standbys: ToyStandby[]
  #primary: ToyPrimary
  #zombie: ToyPrimary | undefined
  #fencing = 1n
  #isCalm = false

  constructor(world: ToyWorld) {
    this.#world = world
    this.#random = world.random.fork('cluster')
    const count = 1 + this.#random.below(4)
    const ids = Array.from({ length: count }, (_, index) => `b${index}` as NodeId)
    this.#standbys = ids.map((id) => new ToyStandby(world, id))
    const image = Uint8Array.from({ length: PAGES }, () => this.#random.below(2) * 7)
    this.#primary = this.#newPrimary(image, 3)
    this.#every(CONNECT_MS, () => this.#connect())
    this.#every(1_000, () => this.#harm())
  }

  #every(ms: number, action: () => void): void {
    const { clock } = this.#world
    const again = (): void => {
      action()
      clock.schedule(clock.now() + 1 + this.#random.below(2 * ms), again)
    }
    clock.schedule(clock.now() + 1, again)
  }

  #newPrimary(image: Uint8Array, state: number): ToyPrimary {
    return new ToyPrimary(this.#world, {
      fencing: this.#fencing++,
      image,
      state,
      intervalMs: 20 + this.#random.below(60),
      writesPerEpoch: 1 + this.#random.below(20),
    })
  }

  #connect(): void {
    for (const standby of this.#standbys) {
      const isZombies = this.#zombie !== undefined && this.#random.below(4) === 0
      const primary = isZombies ? this.#zombie : this.#primary
      if (primary === undefined || primary.has(standby.id) || this.#random.below(2) === 0) continue
      const session = new Session(this.#world)
      this.#sessions.push(session)
      const [theirs, ours] = session.ends
      primary.attach(theirs, standby)
      standby.attach(ours)
    }
  }

  #harm(): void {
    if (this.#isCalm) return
    const world = this.#world
    for (const session of this.#sessions.splice(0)) {
      if (session.isOver) continue
      this.#sessions.push(session)
      if (chance(world, world.faults.sessionLoss)) session.lose()
    }
    for (const standby of this.#standbys) {
      if (chance(world, world.faults.standbyCrash)) this.#restart(standby, 'restarts')
    }
    if (chance(world, world.faults.promotion)) this.#promote()
  }

  /** Restarts a standby as a new process with an empty image. Its sessions are lost. */
  #restart(standby: ToyStandby, why: string): void {
    this.#world.coverage.hit(why)
    standby.crash()
    this.#standbys = this.#standbys.map((other) =>
      other === standby ? new ToyStandby(this.#world, standby.id) : other,
    )
  }

  #promote(): void {
    const world = this.#world
    const standby = this.#standbys[this.#random.below(this.#standbys.length)]
    // Skip a standby that is handling a message. There will be another chance.
    if (standby === undefined || !standby.isIdle) return
    const promoted = standby.promote()
    this.#restart(standby, promoted === undefined ? 'not promotable' : 'promotions')
    if (promoted === undefined) return
    this.#zombie?.kill()
    this.#zombie = chance(world, world.faults.zombie) ? this.#primary : undefined
    if (this.#zombie === undefined) this.#primary.kill()
    else world.coverage.hit('zombies')
    this.#primary = this.#newPrimary(promoted.image, promoted.state)
  }

  calm(): void {
    this.#isCalm = true
    this.#zombie?.kill()
    this.#zombie = undefined
    Object.assign(this.#world.faults, NO_FAULTS)
  }

  get isInSync(): boolean {
    const phases = [...this.#primary.core.standbys().values()].map(({ phase }) => phase)
    const last = this.#primary.acknowledgedBy.slice(-CALM_EPOCHS)
    return (
      phases.length === this.#standbys.length &&
      phases.every((phase) => phase === 'in-sync') &&
      last.length === CALM_EPOCHS &&
      last.every((by) => by === this.#standbys.length)
    )
  }

  describe(): string {
    return [...this.#primary.core.standbys()]
      .map(([id, { phase, missingPages }]) => `${id} ${phase}, lacks ${missingPages}`)
      .join('; ')
  }
}

export function simulate(seed: number): SimulationResult {
  const records = makeRecords(seed)
  const world: ToyWorld = {
    ...records,
    faults: swarm(records),
    checker: new InvariantChecker(),
    joinPagesMax: records.random.below(12),
  }
  const cluster = new Cluster(world)
  const { clock } = world
  clock.advanceSync(FAULTS_MS, { stepsMax: STEPS_MAX })
  cluster.calm()
  for (const end = clock.now() + HEALING_MS; clock.now() < end && !cluster.isInSync;) {
    clock.advanceSync(100, { stepsMax: STEPS_MAX })
  }
  assert.ok(cluster.isInSync, `not in sync after all faults ended: ${cluster.describe()}`)
  world.trace.add(JSON.stringify([clock.now(), world.coverage.counts]))
  return {
    traceHash: world.trace.hash,
    coverage: world.coverage.counts,
    virtualMs: clock.now(),
  }
}
