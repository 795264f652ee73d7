/** Judges a cluster from a test write and from what its monitors report. */
import { advise, type Advised } from '@mycelium/interface/errors'

/** The parts of `ceph status` and `ceph df` that are used. */
export interface ClusterReport {
  readonly fsid: string
  readonly health: {
    readonly status: string
    readonly checks: Readonly<
      Record<string, { readonly summary: { readonly message: string }; readonly muted?: boolean }>
    >
  }
  /** What the pool can still store. It is absent while no manager gathers statistics. */
  readonly freeBytes?: number
}

interface Verdict extends Advised {
  readonly state: 'healthy' | 'degraded' | 'waiting' | 'unavailable'
  readonly message: string
}

/** The health checks that say why a write waits for space, and those of data at risk or stuck. */
const FULL = ['OSD_FULL', 'POOL_FULL']
const DEGRADED = [
  'OSD_DOWN',
  'PG_AVAILABILITY',
  'PG_DEGRADED',
  'PG_DAMAGED',
  'OBJECT_UNFOUND',
  'SLOW_OPS',
]
const CHECKS_SHOWN_MAX = 3

/** Returns Ceph's own words, such as `HEALTH_WARN: 1 osds down`. */
export function describeHealth({ health }: ClusterReport): string {
  const checks = Object.values(health.checks).filter(({ muted }) => muted !== true)
  const shown = checks.slice(0, CHECKS_SHOWN_MAX).map(({ summary }) => summary.message)
  return shown.length === 0 ? health.status : `${health.status}: ${shown.join(', ')}`
}

/** Health checks cover all pools, so only the test write shows whether this one is full. */
export function judgeCluster(
  report: ClusterReport,
  { pool, isWritable }: { readonly pool: string; readonly isWritable: boolean },
): Verdict {
  const found = (names: readonly string[]): string[] =>
    names.filter((name) => name in report.health.checks)
  if (isWritable) {
    const faults = found(DEGRADED)
    const message = `in the Ceph pool ${pool}`
    if (faults.length === 0) return { state: 'healthy', message }
    return { state: 'degraded', message: `${message}, whose cluster reports ${faults.join(', ')}` }
  }
  if (found(FULL).length > 0) {
    const fix = "delete a volume, add OSDs, or raise the pool's quota"
    return { state: 'waiting', ...advise('writes wait because Ceph is full', fix) }
  }
  const fix = 'see ceph health detail, and check the network to the OSDs'
  return {
    state: 'unavailable',
    ...advise("writes wait because Ceph's OSDs do not respond", fix),
  }
}
