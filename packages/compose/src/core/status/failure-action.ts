/** Reads `deploy.update_config` of a model, and judges the services that ask for a rollback. */
import { type AppliedModel, resolvedTextsOf } from '../model/applied-model.ts'
import { withoutSecrets } from '../apply/failure-message.ts'
import { type ComposeModel, type ComposeService, HOST_VARIABLE } from '../model/project-source.ts'
import { durationMsAt, valueAt } from '../model/outline.ts'
import { secretKindOf } from '../model/secret-names.ts'
import type { ServiceStatus } from './service-status.ts'

/** How long a service without a health check must keep running, unless it sets `monitor`. */
const MONITOR_MS = 10_000
/** How much of a health check's output is reported. */
const OUTPUT_CHARACTERS_MAX = 300

/** True if the service has `deploy.update_config.failure_action: rollback`. */
export function asksForRollback(service: ComposeService): boolean {
  return valueAt(service, 'deploy.update_config.failure_action') === 'rollback'
}

/** True if a service has `deploy.update_config.failure_action: rollback`. */
export function rollsBackOnFailure(model: ComposeModel): boolean {
  return Object.values(model.services).some(asksForRollback)
}

/** Returns `deploy.update_config.monitor`. */
export function monitorMsOf(service: ComposeService): number {
  return durationMsAt(service, 'deploy.update_config.monitor') ?? MONITOR_MS
}

/** What is known of a container after a deploy. */
export interface Observation extends Pick<ServiceStatus, 'state' | 'health'> {
  /** The code of its last exit. The engine resets it at each start. */
  readonly exitCode: number
  /** True if its restart policy has acted since the observation began. */
  readonly hasCrashed: boolean
  /** The output of its last health check, without secrets. */
  readonly output: string
  /** True if it was last started at least `monitor` ago. */
  readonly hasLasted: boolean
}

export type Verdict = 'passed' | 'pending' | { readonly problem: string }

export function verdictOn(seen: Observation): Verdict {
  const { state, health, exitCode, output } = seen
  if (seen.hasCrashed)
    return {
      problem: `it keeps restarting${exitCode === 0 ? '' : `, last: exit code ${exitCode}`}`,
    }
  // The exit may have preceded the deploy, so the next start decides. It comes within a minute.
  if (state === 'restarting') return 'pending'
  if (state === 'exited')
    return exitCode === 0 ? 'passed' : { problem: `it has exited with code ${exitCode}` }
  if (state === 'created') return { problem: 'it has not started' }
  if (state !== 'running') return { problem: `it is ${state}` }
  if (health === 'unhealthy') return { problem: `its health check fails${output && `: ${output}`}` }
  return (health ? health === 'healthy' : seen.hasLasted) ? 'passed' : 'pending'
}

/** Returns the output of a health check as one short line without the project's secrets. */
export function outputLine(output: string, applied: AppliedModel): string {
  const settings = resolvedTextsOf(applied).filter(
    ({ path: [, , part, name = ''] }) => part === 'environment' && secretKindOf(name),
  )
  const secrets = [
    ...Object.values({ ...applied.environment, [HOST_VARIABLE]: '' }),
    ...settings.map(({ text }) => text),
  ]
  // A secret may contain a shorter one, and a program may print it without its final newline.
  const sorted = secrets.map((one) => one.trim()).sort((a, b) => b.length - a.length)
  return withoutSecrets(output, sorted)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(0, OUTPUT_CHARACTERS_MAX)
}
