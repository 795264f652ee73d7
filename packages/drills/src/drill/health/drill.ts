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
  let doing = ''
  const runScenario = async (
    Class: ScenarioClass,
    faults: readonly HealthFault[],
  ): Promise<void> => {
    doing = 'forming'
    await using wire = await createWire(3, deps.signal)
    await using scenario = new Class({ ...deps, slack: init.slack }, wire)
    await scenario.form()
    for (const fault of faults) {
      for (const role of inOrderOf(ROLES, init.roles)) {
        doing = `on ${ROLES[role]}, ${HEALTH_FAULTS[fault]}`
        const injection = await scenario.inject(fault, role)
        const named = await waitReported(scenario.formation, injection)
        await injection.expectWorking()
        await injection.repair()
        trials.push({ fault, role, ...named })
        deps.note(`${doing}: reported by all after ${named.namedMs} ms, and repaired`)
      }
    }
  }
  try {
    const wanted = inOrderOf(HEALTH_FAULTS, init.faults)
    for (const [Class, faults] of Map.groupBy(wanted, (fault) => SCENARIOS[fault])) {
      await runScenario(Class, faults)
    }
    return { ok: true, trials }
  } catch (caught) {
    // Node's own timers wrap the abort reason in an `AbortError`.
    const error = caught instanceof Error && caught.name === 'AbortError' ? caught.cause : caught
    if (!(error instanceof DrillFailedError)) throw error
    return { ok: false, trials, problem: `${doing}: ${error.message}` }
  }
}

function inOrderOf<Name extends string>(table: object, names: readonly Name[]): readonly Name[] {
  return Object.keys(table).filter((name): name is Name => names.includes(name as Name))
}

/** Waits until `status` of every node has named the victim, the cause and a remedy. */
async function waitReported(
  formation: Formation,
  { victim, names }: Injection,
): Promise<Pick<HealthTrial, 'namedMs' | 'message' | 'fix'>> {
  const silent = new Set(formation.nodes)
  let said = { message: '', fix: '' }
  const check = async (): Promise<string | undefined> => {
    for (const asked of silent) {
      const { warnings = [] } = (await asked.look()) ?? {}
      const found = warnings.find(({ node, name }) => node === victim.id && names.includes(name))
      if (found === undefined || found.fix === '') continue
      said = { message: found.message.replace(`${victim.id}: `, ''), fix: found.fix }
      silent.delete(asked)
    }
    const missing = [...silent].map(({ name }) => name).join(', ')
    return missing === '' ? undefined : `status says nothing of it on ${missing}`
  }
  return { namedMs: await formation.wait(check, 'reporting the fault', REPORTED_MS_MAX), ...said }
}
