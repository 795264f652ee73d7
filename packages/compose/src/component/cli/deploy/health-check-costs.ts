/** Says in a plan what the health checks of a model cost, and which services lack one. */
import { bytesText, renderDuration } from '@mycelium/component/core'
import { shortList } from '../../../core/short-list.ts'
import type {
  ComposeModel,
  ComposeService,
  ProjectSource,
} from '../../../core/model/project-source.ts'
import { durationMsAt, valueAt } from '../../../core/model/outline.ts'
import type { Survival } from '../../../core/model/survival-costs.ts'
import { listed } from '../../../core/status/troubles.ts'

const DAY_MS = 86_400_000
/** Docker's interval for a check that sets none, or 0. */
const INTERVAL_MS_DEFAULT = 30_000
/** What one run of a small program, such as `wget`, sends to a standby that keeps the memory. */
const RUN_BYTES = 512 * 1_024
/** The most services that are named. */
const NAMED_MAX = 4

/**
 * Returns the lines of a plan, or none if the model has no checks. It cannot know the checks that
 * only an image defines.
 */
export function healthCheckLines(
  { services }: ComposeModel,
  {
    survive,
    backups: standbyCount = 1,
  }: { readonly survive: Survival; readonly backups?: number | undefined },
): string[] {
  const checks = Object.entries(services)
    .filter(([, service]) => isChecked(service))
    .map(([name, service]) => {
      const intervalMs = durationMsAt(service, 'healthcheck.interval') || INTERVAL_MS_DEFAULT
      const containerCount = Number(valueAt(service, 'deploy.replicas') ?? service['scale'] ?? 1)
      return { name, intervalMs, runCount: (containerCount * DAY_MS) / intervalMs }
    })
    .filter(({ runCount }) => runCount > 0)
    .sort((one, other) => other.runCount - one.runCount)
  if (checks.length === 0) return []
  const runCount = Math.ceil(checks.reduce((sum, check) => sum + check.runCount, 0))
  const named = checks.map(({ name, intervalMs }) => `${name} every ${renderDuration(intervalMs)}`)
  const cost =
    survive === 'memory' && standbyCount > 0
      ? `they add roughly ${bytesText(runCount * RUN_BYTES * standbyCount)} a day to the ` +
        "guest's other traffic to standbys, or more if they start a large program"
      : 'each takes CPU time, and makes Docker write to its disk'
  return [
    `${shortList(named, NAMED_MAX)}: up to ${runCount} health checks a day`,
    `${cost}; a longer interval costs less`,
  ]
}

function isChecked(service: ComposeService): boolean {
  const at = (path: string): unknown => valueAt(service, `healthcheck${path}`)
  return at('') !== undefined && at('.disable') !== true && at('.test.0') !== 'NONE'
}

/** Names the services of which probes see only that their TCP ports accept connections. */
export function uncheckedLines({ model, ports }: Pick<ProjectSource, 'model' | 'ports'>): string[] {
  const names = Object.entries(model.services)
    .filter(([name]) => ports.some((one) => one.service === name && one.protocol === 'tcp'))
    .flatMap(([name, service]) => (isChecked(service) ? [] : name))
  return listed('no health check is given for', names).map(
    (text) => `${text}, so only open ports are checked`,
  )
}
