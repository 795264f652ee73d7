import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createSeededRandom } from '@mycelium/simulator'
import { judgeAlerts } from '../../core/alert-count.ts'
import { scheduleWeek, type WeekStep } from '../../core/week-schedule.ts'
import { PROTECTED_MS_MAX } from '../failover-options.ts'
import type { FailoverDeps } from '../failover.ts'
import { DrillLan } from '../project/lan.ts'
import { isDiskFault, type SickFault } from '../sick/faults.ts'
import { SickMachines } from '../sick/machines.ts'
import { DrillFailedError } from '../until.ts'
import { Observer } from './observer.ts'
import { RUNS } from './operations.ts'
import { type Operation, OPERATIONS, type Victim, VICTIMS, type WeekDrillInit } from './options.ts'
import { Owner } from './owner.ts'
import { PROJECT, writeProject } from './project.ts'
import { describeStep, type WeekReport, type WeekStepReport } from './report.ts'
import { Router } from './router.ts'
import { Step, type Week } from './step.ts'

const FIRST_DEPLOY = '--https web:8080 --survive memory --memory 512 --disk 1g --cpus 1'.split(' ')
/** How many lines of each daemon's log explain a failure. */
const LOG_LINES = 25
const ANSWER_MS_MAX = 30_000

type Planned = WeekStep<Operation, Victim> & { readonly fault: SickFault | undefined }

/**
 * Does an owner's work on two machines while a client uses the project. Each operation has a power
 * failure, and then a sick machine. A broken rule goes into the report. Rejects if the drill is
 * aborted.
 */
export async function drillWeek(init: WeekDrillInit, outer: FailoverDeps): Promise<WeekReport> {
  const startedAt = performance.now()
  const seconds = (): string => `${Math.round((performance.now() - startedAt) / 1_000)}`.padStart(4)
  const deps = { ...outer, note: (line: string): void => outer.note(`${seconds()} s ${line}`) }
  const { faults = [], cpuGroups = [] } = init
  const hasDisks = faults.some(isDiskFault)
  const machines = await SickMachines.create({ folder: deps.folder, hasDisks, cpuGroups })
  await using lan = await DrillLan.form({ ...deps, ...machines.lanDeps }, init.slack, 'dhcp')
  await using router = new Router(lan.laptop)
  await using observer = new Observer(lan, deps)
  const steps: WeekStepReport[] = []
  const failures: string[] = []
  const commandMs = PROTECTED_MS_MAX * init.slack
  let doing = 'the set-up'
  try {
    const week = await setUp({ ...deps, lan, machines, router, observer, commandMs })
    const random = createSeededRandom(init.seed)
    for (const [index, planned] of plan(init).entries()) {
      doing = planned.operation
      deps.note(`step ${index + 1}: ${doing}`)
      steps.push(await runStep(week, planned, random.fork(`${index}`)))
    }
  } catch (error) {
    if (!(error instanceof DrillFailedError)) throw error
    failures.push(`${doing}: ${error.message}`)
    await explain(lan, outer)
  }
  const { acknowledged } = observer.ledger
  return { ok: failures.length === 0, seed: init.seed, steps, acknowledged, failures }
}

function plan({ seed, steps, victim, faults = [] }: WeekDrillInit): readonly Planned[] {
  const random = createSeededRandom(seed).fork('victims')
  const planned =
    steps?.map((operation) => ({ operation, victim: VICTIMS[random.below(VICTIMS.length)]! })) ??
    scheduleWeek({ seed, operations: OPERATIONS, victims: VICTIMS }, createSeededRandom(1))
  return planned.map((one, index) => ({
    ...one,
    victim: victim ?? one.victim,
    fault: faults[index % faults.length],
  }))
}

/** Deploys the project, and turns on alerts and backups. */
async function setUp(parts: Omit<Week, 'owner' | 'backups' | 'nextEdition'>): Promise<Week> {
  const { lan, router, observer, folder, note } = parts
  const [one] = lan.nodes
  await router.replace()
  for (const { id, name } of lan.nodes) await one.type(['node', 'set', id, '--name', name])
  await one.type(['alert', 'add', 'webhook', await observer.webhookUrl()])
  let number = 0
  const nextEdition: Week['nextEdition'] = (edition) =>
    writeProject(folder, { ...edition, number: ++number })
  note(`deploying ${PROJECT}: PostgreSQL at a published port, and a web server with HTTPS`)
  await one.type([...(await nextEdition()), ...FIRST_DEPLOY], undefined, parts.commandMs)
  const owner = new Owner(lan, observer, parts)
  await owner.pointClient(one)
  const target = join(folder, 'backups')
  await mkdir(target)
  const said = await one.type(['backup', 'to', target, '-o', 'json'])
  const { passphrase } = JSON.parse(said) as { readonly passphrase: string }
  const isSaved = async (): Promise<string | undefined> => {
    const { activity, items } = await one.command('backup.show', {})
    return activity ?? items.find(({ saved }) => saved === undefined)?.name
  }
  await observer.wait(isSaved, 'the first backup', PROTECTED_MS_MAX)
  await owner.settle()
  return { ...parts, owner, backups: { folder: target, passphrase }, nextEdition }
}

async function runStep(
  week: Week,
  { operation, victim, fault }: Planned,
  random: Step['random'],
): Promise<WeekStepReport> {
  const { lan, observer, owner } = week
  const startedAt = performance.now()
  const before = { typed: owner.typed.length, alerts: observer.alerts.length }
  observer.judge.takeLongestMs()
  const { runner: active } = await lan.waitProtected(PROJECT)
  const step = new Step(week, { active, victim, fault, random })
  const dropped = await observer.auditRows((await RUNS[operation](step)) ?? undefined)
  const messages = observer.alerts.slice(before.alerts)
  const violation = judgeAlerts(messages, step.failures)
  if (violation !== undefined) throw new DrillFailedError(`rule 4: ${violation}`)
  const alerts = messages.filter(({ state }) => state === 'begun')
  const report = {
    ...{ operation, victim, wasInterrupted: step.wasInterrupted, dropped },
    ...(fault && { fault }),
    advice: owner.typed.slice(before.typed),
    alerts: new Set(alerts.map(({ id }) => id)).size,
    outageMs: observer.judge.takeLongestMs(),
    tookMs: Math.round(performance.now() - startedAt),
  }
  week.note(describeStep(report))
  return report
}

/** Shows what the machines that still answer say, and the ends of their logs. */
async function explain({ nodes }: DrillLan, { show }: FailoverDeps): Promise<void> {
  for (const node of nodes) {
    for (const word of ['ps', 'events']) {
      const said = await node.type([word], '', ANSWER_MS_MAX).catch(String)
      for (const line of [`${node.name}: mycelium ${word}`, ...said.split('\n')]) show(line)
    }
    for (const line of [`the log of ${node.name}:`, ...node.logLines.slice(-LOG_LINES)]) show(line)
  }
}
