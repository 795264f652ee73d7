import { median } from '../demo/statistics.ts'
import { type Death, MEMORY_MIB } from './failover-options.ts'
import { describeAlarms, type FalseAlarms } from './false-alarms.ts'

/** One failure that a VM survived. */
export interface DeathReport {
  readonly how: Death
  /** True if the machine also led the shared state, so that an election had to come first. */
  readonly ledPrimary: boolean
  /** Set if the victims rotate. False if the standby failed, and the guest had to keep running. */
  readonly ranVm?: boolean
  /**
   * The time until a standby detected the failure. This and the next two are null if the VM stayed
   * where it was, or if the drill does not control the new host.
   */
  readonly detectMs: number | null
  /** The time from then until the lease was granted. */
  readonly leaseMs: number | null
  /** The time from then until the guest could resume. */
  readonly loadMs: number | null
  /** The downtime of a migration. Null if the VM was not migrated. */
  readonly blackoutMs: number | null
  /** The longest time between two responses to the client. */
  readonly clientGapMs: number
}

/** The timings if there was no takeover, or if the drill does not control the new host. */
export const UNSEEN: Pick<DeathReport, 'detectMs' | 'leaseMs' | 'loadMs' | 'blackoutMs'> = {
  detectMs: null,
  leaseMs: null,
  loadMs: null,
  blackoutMs: null,
}

/** The result of a failover drill. Figures that the drill did not reach are null. */
export interface FailoverReport {
  readonly ok: boolean
  readonly accel: string
  readonly guestMemoryBytes: number
  readonly backups: number
  /** The number of keys that the server acknowledged. */
  readonly acknowledged: number | null
  /** How many of those were missing at the end. */
  readonly missing: number | null
  /** How many of those were written more than once. */
  readonly duplicated: number | null
  /** True if the client's single TCP connection survived all failures. */
  readonly connectionSurvived: boolean | null
  /** How often the gateway heard an old guest after a takeover. Null if that was not checked. */
  readonly secondCopies: number | null
  /** The client's longest wait in each failure. */
  readonly clientGapMs: readonly number[]
  /** The VM's packets that were released, and those that a failover discarded unseen. */
  readonly packetsReleased: number | null
  readonly packetsDropped: number | null
  /** The median pause of a checkpoint, and the median time until the standbys had it. */
  readonly pauseMsMedian: number | null
  readonly lagMsMedian: number | null
  /** The largest replication backlog that was sampled. */
  readonly backlogBytesMax: number | null
  readonly kills: readonly DeathReport[]
  /** What happened under load while nothing failed. It is absent if that was not watched. */
  readonly falseAlarms?: FalseAlarms
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

/** Builds a report, with null for everything that the drill did not reach. */
export function reportOf(
  found: Partial<FailoverReport> & Pick<FailoverReport, 'accel' | 'backups' | 'kills' | 'failures'>,
): FailoverReport {
  return {
    ok: found.failures.length === 0,
    guestMemoryBytes: MEMORY_MIB * 2 ** 20,
    acknowledged: null,
    missing: null,
    duplicated: null,
    connectionSurvived: null,
    secondCopies: null,
    clientGapMs: found.kills.map(({ clientGapMs }) => clientGapMs),
    packetsReleased: null,
    packetsDropped: null,
    pauseMsMedian: null,
    lagMsMedian: null,
    backlogBytesMax: null,
    ...found,
  }
}

/** Formats the report for the terminal. */
export function describeFailovers(report: FailoverReport): readonly string[] {
  const { ok, kills, clientGapMs, acknowledged, missing, duplicated, failures } = report
  const { falseAlarms: alarms } = report
  const deaths = kills.length === 1 ? '1 failure' : `${kills.length} failures`
  return [
    ...(acknowledged === null
      ? []
      : [`${acknowledged} keys acknowledged, ${missing} missing, ${duplicated} written twice`]),
    ...(kills.length === 0
      ? []
      : [
          `${deaths} survived; the client waited ${Math.round(median(clientGapMs))} ms (median), ` +
            `${Math.max(...clientGapMs)} ms at most`,
        ]),
    ...gapsByKind(kills),
    ...(alarms && (kills.length === 0 || Object.values(alarms).some(Boolean))
      ? [describeAlarms(alarms)]
      : []),
    ok ? 'ok: nothing was lost, and the connection never ended' : `FAILED: ${failures.join('; ')}`,
  ]
}

/** Lists the waits by kind of failure. Leader failures are separate, as they need an election. */
function gapsByKind(kills: readonly DeathReport[]): readonly string[] {
  const nameOf = ({ how, ledPrimary, ranVm }: DeathReport): string =>
    how +
    (ranVm === false ? ' of the standby' : '') +
    (ledPrimary ? ', which led the shared state' : '')
  const names = [...new Set(kills.map(nameOf))]
  if (names.length < 2) return []
  return names.map((name) => {
    const gaps = kills.filter((kill) => nameOf(kill) === name).map(({ clientGapMs }) => clientGapMs)
    const most = gaps.length === 1 ? '' : `, ${Math.max(...gaps)} ms at most of ${gaps.length}`
    return `  ${name}: ${Math.round(median(gaps))} ms${most}`
  })
}
