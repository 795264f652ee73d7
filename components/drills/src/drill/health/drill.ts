import { NotReadyError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { Formation } from '../formation.ts'
import { DrillFailedError } from '../until.ts'
import { createWire, type Wire } from '../wire.ts'
import { DiskScenario } from './disk-scenario.ts'
import {
  HEALTH_FAULTS,
  type HealthDrillInit,
  type HealthFault,
  REPORTED_MS_MAX,
  ROLES,
} from './options.ts'
import type { HealthReport, HealthTrial } from './report.ts'
import type { Injection, Scenario, ScenarioDeps } from './scenario.ts'
import { VmScenario } from './vm-scenario.ts'
import { WitnessScenario } from './witness-scenario.ts'

/** How many lines of each daemon's log the report of a failure has. */
const LOG_LINES = 20

type Named = Pick<HealthTrial, 'namedMs' | 'message' | 'fix'>
type ScenarioClass = new (deps: ScenarioDeps, wire: Wire) => Scenario

const SCENARIOS: Readonly<Record<HealthFault, ScenarioClass>> = {
  'disk-hung': DiskScenario,
  'disk-full': DiskScenario,
  'disk-read-only': DiskScenario,
  'disk-emptied': DiskScenario,
  'replica-deleted': DiskScenario,
  'witness-lost': WitnessScenario,
  'vm-disk-deleted': VmScenario,
  'qemu-hung': VmScenario,
}

/**
 * Injects silent faults, which end no process, into real daemons one at a time. A violated
 * guarantee goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillHealth(
  init: HealthDrillInit,
  deps: Omit<ScenarioDeps, 'slack'>,
): Promise<HealthReport> {
  const trials: HealthTrial[] = []
  /** Runs the trials of one scenario, and returns the report if one fails. */
  const runScenario = async (
    Class: ScenarioClass,
    faults: readonly HealthFault[],
  ): Promise<HealthReport | undefined> => {
    await using wire = await createWire(3, deps.signal)
    await using scenario = new Class({ ...deps, slack: init.slack }, wire)
    let doing = 'forming'
    try {
      await scenario.form()
      for (const fault of faults) {
        for (const role of inOrderOf(ROLES, init.roles)) {
          const what = `on ${ROLES[role]}, ${HEALTH_FAULTS[fault]}`
          const named = await runTrial(scenario, { fault, role }, (step) => {
            doing = `${what}, ${step}`
          })
          trials.push({ fault, role, ...named })
          deps.note(`${what}: reported by all after ${named.namedMs} ms, and repaired`)
        }
      }
      return undefined
    } catch (caught) {
      deps.signal.throwIfAborted()
      // Node's own timers wrap the abort reason in an `AbortError`.
      const error = caught instanceof Error && caught.name === 'AbortError' ? caught.cause : caught
      if (error instanceof NotReadyError) throw error
      const problem = `${doing}: ${messageOf(error)}`
      if (!(error instanceof DrillFailedError)) throw new Error(problem, { cause: caught })
      return { ok: false, trials, problem, logs: logsOf(scenario.formation) }
    }
  }
  const wanted = inOrderOf(HEALTH_FAULTS, init.faults)
  for (const [Class, faults] of Map.groupBy(wanted, (fault) => SCENARIOS[fault])) {
    const failure = await runScenario(Class, faults)
    if (failure !== undefined) return failure
  }
  return { ok: true, trials }
}

/** @param begin - is told each step, worded for the report of a failure */
async function runTrial(
  scenario: Scenario,
  { fault, role }: Pick<HealthTrial, 'fault' | 'role'>,
  begin: (step: string) => void,
): Promise<Named> {
  begin('while injecting that')
  const injection = await scenario.inject(fault, role)
  begin(`while ${injection.victim.name} has that fault`)
  const named = await waitReported(scenario.formation, injection)
  await injection.expectWorking()
  begin(`while repairing ${injection.victim.name}`)
  await injection.repair()
  return named
}

function logsOf({ nodes }: Formation): NonNullable<HealthReport['logs']> {
  return Object.fromEntries(nodes.map(({ name, logLines }) => [name, logLines.slice(-LOG_LINES)]))
}

function inOrderOf<Name extends string>(table: object, names: readonly Name[]): readonly Name[] {
  return Object.keys(table).filter((name): name is Name => names.includes(name as Name))
}

/** Waits until `status` of every node has named the victim, the cause and a remedy. */
async function waitReported(formation: Formation, { victim, names }: Injection): Promise<Named> {
  /** The nodes that have not named the fault yet, each with what it says instead. */
  const silent = new Map(formation.nodes.map((node) => [node, '']))
  let said = { message: '', fix: '' }
  const check = async (): Promise<string | undefined> => {
    for (const asked of silent.keys()) {
      const status = await asked.look()
      const { warnings = [] } = status ?? {}
      const found = warnings.find(({ node, name }) => node === victim.id && names.includes(name))
      if (found === undefined || found.fix === '') {
        const others = warnings.map(({ name }) => name).join(', ') || 'nothing'
        silent.set(asked, status === undefined ? 'does not respond' : `warns of ${others}`)
        continue
      }
      said = { message: found.message.replace(`${victim.id}: `, ''), fix: found.fix }
      silent.delete(asked)
    }
    return [...silent].map(([{ name }, instead]) => `${name} ${instead}`).join('; ') || undefined
  }
  return { namedMs: await formation.wait(check, 'reporting the fault', REPORTED_MS_MAX), ...said }
}
