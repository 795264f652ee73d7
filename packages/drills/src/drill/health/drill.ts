import type { Formation } from '../formation.ts'
import { BrokenPromiseError } from '../until.ts'
import { createWire, type Wire } from '../wire.ts'
import { DiskScene } from './disk-scene.ts'
import {
  HEALTH_FAULTS,
  type HealthDrillInit,
  type HealthFault,
  NAMED_MS_MAX,
  ROLES,
} from './options.ts'
import type { HealthReport, HealthTrial } from './report.ts'
import type { Injection, Scene, SceneDeps } from './scene.ts'
import { VmScene } from './vm-scene.ts'
import { WitnessScene } from './witness-scene.ts'

type SceneClass = new (deps: SceneDeps, wire: Wire) => Scene

const SCENES: Readonly<Record<HealthFault, SceneClass>> = {
  'disk-hung': DiskScene,
  'disk-full': DiskScene,
  'disk-read-only': DiskScene,
  'disk-emptied': DiskScene,
  'replica-deleted': DiskScene,
  'witness-lost': WitnessScene,
  'vm-disk-deleted': VmScene,
  'qemu-hung': VmScene,
}

/**
 * Injects silent faults, which end no process, into real daemons one at a time. A violated
 * guarantee goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillHealth(
  init: HealthDrillInit,
  deps: Omit<SceneDeps, 'slack'>,
): Promise<HealthReport> {
  const trials: HealthTrial[] = []
  let doing = ''
  const runScene = async (Class: SceneClass, faults: readonly HealthFault[]): Promise<void> => {
    doing = 'forming'
    await using wire = await createWire(3, deps.signal)
    await using scene = new Class({ ...deps, slack: init.slack }, wire)
    await scene.form()
    for (const fault of faults) {
      for (const role of inOrderOf(ROLES, init.roles)) {
        doing = `on ${ROLES[role]}, ${HEALTH_FAULTS[fault]}`
        const injection = await scene.inject(fault, role)
        const named = await waitNamed(scene.formation, injection)
        await injection.goOn()
        await injection.repair()
        trials.push({ fault, role, ...named })
        deps.note(`${doing}: reported by all after ${named.namedMs} ms, and repaired`)
      }
    }
  }
  try {
    const wanted = inOrderOf(HEALTH_FAULTS, init.faults)
    for (const [Class, faults] of Map.groupBy(wanted, (fault) => SCENES[fault])) {
      await runScene(Class, faults)
    }
    return { ok: true, trials }
  } catch (caught) {
    // Node's own timers wrap the abort reason in an `AbortError`.
    const error = caught instanceof Error && caught.name === 'AbortError' ? caught.cause : caught
    if (!(error instanceof BrokenPromiseError)) throw error
    return { ok: false, trials, problem: `${doing}: ${error.message}` }
  }
}

function inOrderOf<Name extends string>(table: object, names: readonly Name[]): readonly Name[] {
  return Object.keys(table).filter((name): name is Name => names.includes(name as Name))
}

/** Waits until `status` of every node has named the victim, the cause and a remedy. */
async function waitNamed(
  formation: Formation,
  { victim, names }: Injection,
): Promise<Pick<HealthTrial, 'namedMs' | 'message' | 'fix'>> {
  const silent = new Set(formation.nodes)
  let said = { message: '', fix: '' }
  const look = async (): Promise<string | undefined> => {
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
  return { namedMs: await formation.wait(look, 'reporting the fault', NAMED_MS_MAX), ...said }
}
