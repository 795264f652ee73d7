/**
 * Runs guarded changes with the real state machine, driver, judgement and words, on a model of a
 * guest. Power fails before, within and after each effect, and may stay off for hours.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { type ChangeEffects, drive } from '../src/component/updates/drive.ts'
import type { ServiceStatus } from '../src/core/status/service-status.ts'
import {
  DROPPED_MS_MAX,
  type GuardedChange,
  newChange,
  type StepResult,
} from '../src/core/updates/guarded-change.ts'
import { Judgement } from '../src/core/updates/judgement.ts'
import { obstacleTo, type Outcomes, outcomesAfter } from '../src/core/updates/outcomes.ts'

export const name = 'guarded-change'

const MINUTE_MS = 60_000
const BOOTS_MAX = 1_000
/** How the new version behaves. One that migrates leaves data that the old one cannot read. */
const CANDIDATES = [
  'good',
  'unhealthy',
  'silent',
  'migrates',
  'not applied',
  'half applied',
] as const

class PowerFailure extends Error {}

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const network = new Network(world)
  for (let boots = 0; network.stored !== undefined; boots++) {
    assert(boots < BOOTS_MAX, 'the change never ends')
    await drive(network.stored, network).catch((error: unknown) => {
      if (!(error instanceof PowerFailure)) throw error
    })
  }
  network.check()
  return world.result()
}

class Network implements ChangeEffects {
  stored: GuardedChange | undefined
  readonly #world: World
  readonly #candidate: (typeof CANDIDATES)[number]
  readonly #mayDropData: boolean
  readonly #canSnapshot: boolean
  /** Power fails at one of this many points. */
  readonly #rarity: number
  readonly #history = new Set<string>()
  #now = 0
  #outcomes: Outcomes = {}
  #disk = { version: 'old', isMigrated: false }
  #snapshotAt: number | undefined
  #hasStarted = false
  #isRolledBack = false
  /** How many further observations find the services in their boot. */
  #bootPolls = 0

  constructor(world: World) {
    const { random } = world
    this.#world = world
    this.#candidate = CANDIDATES[random.below(CANDIDATES.length)]!
    this.#mayDropData = random.below(2) === 0
    this.#canSnapshot = random.below(10) > 0
    this.#rarity = [4, 10, 40][random.below(3)]!
    const candidate = { kind: 'images', label: 'new', keys: ['new'], notAfter: 120 * MINUTE_MS }
    this.stored = newChange('id', candidate, 0)
  }

  readonly now = (): number => this.#now
  readonly mustWait = async (): Promise<boolean> => this.#world.random.below(20) === 0

  readonly save = async (change: GuardedChange): Promise<void> => {
    this.#mayFail()
    this.stored = JSON.parse(JSON.stringify(change)) as GuardedChange
    this.#mayFail()
  }

  readonly report = async (change: GuardedChange): Promise<void> => {
    const outcomes = outcomesAfter(this.#outcomes, 'shop', change, this.#now)
    this.#mayFail()
    this.#history.add(outcomes.last.message)
    this.#mayFail()
    this.#outcomes = outcomes
    this.stored = undefined
  }

  readonly perform = async (change: GuardedChange): Promise<StepResult> => {
    this.#now += 1_000
    this.#mayFail()
    const result = this.#resultOf(change)
    this.#mayFail()
    return result
  }

  check(): void {
    const { last, rejected = [] } = this.#outcomes
    const { outcome, message } = last!
    const { version, isMigrated } = this.#disk
    this.#world.coverage.hit(outcome)
    assert.deepEqual([...this.#history], [message], 'the history has more than one outcome')
    assert(version === 'old' || version === 'new', 'it ends between two versions')
    assert.equal(/was updated to new/.test(message), version === 'new', 'the history is wrong')
    assert.equal(/former version/.test(message), version === 'old', 'the history is wrong')
    assert.equal(/was dropped/.test(message), this.#isRolledBack, 'the history hides a loss')
    assert(version === 'old' || this.#candidate === 'good', 'a bad version stays')
    assert.equal(outcome === 'stuck', isMigrated, 'a broken project counts as well')
    const hasFailed = this.#hasStarted && outcome !== 'updated' && outcome !== 'not-started'
    if (hasFailed) assert.deepEqual(rejected, ['new'], 'a failed version is tried again')
    if (outcome === 'not-started') assert(!this.#hasStarted, 'a change is denied')
    const project = { stage: 'deployed', updates: this.#outcomes }
    assert.equal(obstacleTo(project, ['newer'], this.#now) !== undefined, outcome === 'stuck')
  }

  #resultOf(change: GuardedChange): StepResult {
    const { step } = change
    if (step.startsWith('judge')) return this.#judge(change)
    if (step === 'snapshot') return this.#snapshot()
    if (step === 'apply') return this.#apply(change)
    if (step === 'return' && this.#disk.version !== 'old') this.#replaceWith('old')
    if (step === 'roll-back' && !this.#isRolledBack) {
      assert(this.#mayDropData, 'data is dropped without permission')
      assert(this.#disk.isMigrated, 'data is dropped without need')
      if (change.starts === 1) assert(this.#ageMs() <= DROPPED_MS_MAX, 'too much data is dropped')
      this.#disk = { version: 'old', isMigrated: false }
      this.#isRolledBack = true
    }
    return { type: 'done' }
  }

  #snapshot(): StepResult {
    assert(!this.#hasStarted, 'the snapshot has the new version')
    if (!this.#canSnapshot) return { type: 'failed', cause: 'the disk is full' }
    const snapshot = { name: 'before', time: (this.#snapshotAt = this.#now) }
    const policy = { mayDropData: this.#mayDropData, monitorMs: 0 }
    return { type: 'done', baseline: { snapshot, former: 'old', running: ['web'], ...policy } }
  }

  #apply({ starts }: GuardedChange): StepResult {
    assert(this.#snapshotAt !== undefined, 'it starts without a snapshot')
    if (starts === 1) assert(this.#ageMs() <= 10 * MINUTE_MS, 'its snapshot is stale')
    const failed = { type: 'failed', cause: 'Compose has failed' } as const
    if (this.#candidate === 'not applied') return { ...failed, isUntouched: true }
    this.#hasStarted = true
    this.#replaceWith(this.#candidate === 'half applied' ? 'mixed' : 'new')
    this.#disk.isMigrated = this.#candidate === 'migrates'
    return this.#disk.version === 'new' ? { type: 'done' } : failed
  }

  #replaceWith(version: string): void {
    this.#disk.version = 'mixed'
    this.#mayFail()
    this.#disk.version = version
  }

  #judge({ baseline }: GuardedChange): StepResult {
    const judgement = new Judgement(baseline!)
    const { version, isMigrated } = this.#disk
    const isSilent = version === 'new' && this.#candidate === 'silent'
    const isBroken = isMigrated || (version === 'new' && this.#candidate === 'unhealthy')
    const unanswered = { silent: isSilent ? ['port 80'] : [], late: [], unheld: [] }
    for (; ; this.#now += 5_000) {
      if (this.#world.random.below(50) === 0) this.#mayFail()
      const state =
        this.#bootPolls-- > 0
          ? ({ state: 'exited', exitCode: 255 } as const)
          : ({ state: 'running', health: isBroken ? 'unhealthy' : 'healthy' } as const)
      const web = { name: 'web', containerId: '', image: '', startedAt: '', isStopped: false }
      const services: ServiceStatus[] = [{ ...web, ...state }]
      const verdict = judgement.note({ services, unanswered }, this.#now)
      if (verdict.type === 'passed') return { type: 'done' }
      if (verdict.type !== 'failed') continue
      assert(isBroken || isSilent, 'a version that works is judged to have failed')
      return verdict
    }
  }

  /** The age of the snapshot when the present step began. */
  #ageMs(): number {
    return this.#now - 1_000 - (this.#snapshotAt ?? 0)
  }

  #mayFail(): void {
    const { random, coverage } = this.#world
    if (random.below(this.#rarity) > 0) return
    coverage.hit(`power fails in ${this.stored?.step}`)
    this.#now += (random.below(8) === 0 ? random.below(300) : 1) * MINUTE_MS
    this.#bootPolls = random.below(40)
    throw new PowerFailure()
  }
}
