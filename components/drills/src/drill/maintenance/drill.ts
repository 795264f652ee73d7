/** `drill upgrade` and `drill soak`: steps on three machines, under a client. */
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Random } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { type ScheduledStep, scheduleSoak } from '../../core/soak-schedule.ts'
import type { DrillNode } from '../drill-node.ts'
import type { Waits } from '../paced-requests.ts'
import type { DrillLanDeps } from '../project/lan.ts'
import { DrillFailedError } from '../until.ts'
import { startDatabase } from './database-workload.ts'
import { KeyWorkload } from './key-workload.ts'
import { Machines, type MachinesInit } from './machines.ts'
import { MountedVolume } from './mounted-volume.ts'
import type { SoakDrillInit, StepKind, UpgradeDrillInit } from './options.ts'
import { Releases } from './releases.ts'
import {
  describeStep,
  judgeSoak,
  type MaintenanceReport,
  type SoakReport,
  type StepReport,
  sumOfWaits,
} from './report.ts'
import { death, drain, FOLLOW_MS_MAX, settings, type Step } from './steps.ts'
import { crash, hang, manager, upgrade } from './upgrade-steps.ts'
import type { Workload } from './workload.ts'

const STEPS: Readonly<Record<StepKind, Step>> = {
  death,
  drain,
  settings,
  upgrade,
  crash,
  hang,
  manager,
}
/** The steps in which a machine goes without warning, and all in which one goes. */
const UNPLANNED: readonly StepKind[] = ['death', 'manager']
const SWITCHES_OFF: readonly StepKind[] = [...UNPLANNED, 'drain']
/** A machine stays off for this share of the interval, up to a limit. */
const OFF = { share: 0.1, msMax: 30_000 } as const

interface Plan extends MachinesInit {
  readonly steps: readonly ScheduledStep<StepKind>[]
  /** The time from the start of one step to the next, unless the first takes longer. */
  readonly intervalMs: number
  /** The client runs for at least this long. */
  readonly durationMs: number
  readonly hasVolume: boolean
  readonly random: Random
}

/**
 * Upgrades three machines under a client and a mounted volume. A violated guarantee goes into the
 * report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillUpgrade(
  init: UpgradeDrillInit,
  deps: DrillLanDeps,
): Promise<MaintenanceReport> {
  const steps = init.steps.map((kind) => ({ kind, round: 0 }))
  const random = createSeededRandom(1)
  return await run({ ...init, steps, intervalMs: 0, durationMs: 0, hasVolume: true, random }, deps)
}

/** Runs one step in each interval, under a client. It ends like {@link drillUpgrade}. */
export async function drillSoak(init: SoakDrillInit, deps: DrillLanDeps): Promise<SoakReport> {
  const [durationMs, intervalMs] = [Math.round(init.minutes * 60_000), init.interval * 1_000]
  const random = createSeededRandom(init.seed)
  const count = Math.ceil(durationMs / intervalMs)
  const steps = scheduleSoak<StepKind>(
    { count, kinds: init.steps, once: ['upgrade'] },
    random.fork('order'),
  )
  const plan = { ...init, steps, intervalMs, durationMs, hasVolume: false, random }
  return judgeSoak(await run(plan, deps), init)
}

async function run(plan: Plan, deps: DrillLanDeps): Promise<MaintenanceReport> {
  await using machines = await Machines.create(plan, deps)
  return await new MaintenanceDrill(machines, plan, deps).run()
}

class MaintenanceDrill {
  readonly #machines: Machines
  readonly #plan: Plan
  readonly #deps: DrillLanDeps
  readonly #releases: Releases
  readonly #done: StepReport[] = []
  /** The waits of the client during the steps and between them. */
  readonly #waits: Waits[] = []
  #volume: MountedVolume | undefined

  constructor(machines: Machines, plan: Plan, deps: DrillLanDeps) {
    this.#machines = machines
    this.#plan = plan
    this.#deps = deps
    this.#releases = new Releases(machines, deps)
  }

  async run(): Promise<MaintenanceReport> {
    const { steps, intervalMs, durationMs } = this.#plan
    await using started = new AsyncDisposableStack()
    let doing = 'the start'
    try {
      const workload = await this.#start(started)
      const startedAt = performance.now()
      for (const [index, step] of steps.entries()) {
        doing = `step ${index + 1} (${step.kind})`
        await this.#pause(startedAt + index * intervalMs - performance.now())
        const report = await this.#step(step, workload)
        this.#done.push(report)
        this.#deps.note(`${index + 1}/${steps.length} ${describeStep(report)}`)
      }
      doing = 'the end'
      await this.#pause(startedAt + durationMs - performance.now())
      this.#waits.push(await workload.takeWaits())
      await workload.verify()
      return { ok: true, steps: this.#done, client: sumOfWaits(this.#waits) }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ok: false, problem: `${doing}: ${error.message}`, steps: this.#done, client: null }
    }
  }

  async #start(started: AsyncDisposableStack): Promise<Workload> {
    const { guest, slack, hasVolume, random } = this.#plan
    const machines = this.#machines
    await machines.formation.form()
    await machines.waitWhole()
    const workload = started.use(
      guest ? await startDatabase(machines, slack, this.#deps) : new KeyWorkload(machines, slack),
    )
    // After an upgrade, each command leaves a copy of the release in its cache.
    for (const node of machines.nodes) node.useCache(join(this.#deps.folder, 'cache'))
    if (hasVolume) {
      this.#volume = started.use(new MountedVolume(machines, random.fork('volume')))
      await this.#volume.mount()
      this.#deps.note(`a volume is mounted on ${machines.nodes[0].name}, and in use`)
    }
    await workload.takeWaits()
    return workload
  }

  async #step({ kind, round }: ScheduledStep<StepKind>, workload: Workload): Promise<StepReport> {
    const { intervalMs, random } = this.#plan
    const machines = this.#machines
    if (SWITCHES_OFF.includes(kind)) {
      // Any machine may lose power now, and a mount ends with its machine.
      await this.#volume?.unmount()
      this.#volume = undefined
    }
    const active = await workload.waitProtected()
    this.#waits.push(await workload.takeWaits())
    workload.takeStandby?.()
    const [first, startedAt] = [this.#waits.length, performance.now()]
    const whileOff = async (): Promise<void> => {
      await this.#pause(Math.min(intervalMs * OFF.share, OFF.msMax))
      this.#waits.push(await workload.takeWaits())
    }
    const follow = (node: DrillNode, args: readonly string[]) => this.#follow(node, args)
    const scene = { machines, releases: this.#releases, active, round, random, whileOff, follow }
    const what = await STEPS[kind](scene)
    await machines.waitWhole()
    await workload.waitProtected()
    const volumeWaitMs = await this.#volume?.check()
    this.#waits.push(await workload.takeWaits())
    const standby = workload.takeStandby?.()
    if (standby?.unprotectedMs && !UNPLANNED.includes(kind))
      throw new DrillFailedError(`the guest had no standby in sync for ${standby.unprotectedMs} ms`)
    return {
      kind,
      what,
      durationMs: Math.round(performance.now() - startedAt),
      ...sumOfWaits(this.#waits.slice(first)),
      ...(standby && { standby }),
      ...(volumeWaitMs !== undefined && { volumeWaitMs }),
    }
  }

  async #follow(node: DrillNode, args: readonly string[]): Promise<string> {
    return await node.type(args, undefined, FOLLOW_MS_MAX * this.#plan.slack)
  }

  async #pause(ms: number): Promise<void> {
    await setTimeout(Math.max(ms, 0), undefined, { signal: this.#deps.signal })
  }
}
