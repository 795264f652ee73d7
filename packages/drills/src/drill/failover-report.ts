import { median } from '../demo/statistics.ts'
import { type Death, MEMORY_MIB } from './failover-options.ts'

/** One death that a VM survived, in milliseconds. */
export interface DeathReport {
  readonly how: Death
  /** The machine led the network's shared state too: that needs another leader first. */
  readonly ledPrimary: boolean
  /** With `--two`. False: it held the copy, and the guest of the survivor had to run on. */
  readonly ranVm?: boolean
  /**
   * Until a backup missed it. Null, as the next two: the VM stayed where it was, or whoever took it
   * over is no machine of the drill's own.
   */
  readonly detectMs: number | null
  /** From then on until the lease was granted. */
  readonly leaseMs: number | null
  /** Until the guest could go on. */
  readonly loadMs: number | null
  /** From its stop on one host until it ran on the other. Null: it was not moved. */
  readonly blackoutMs: number | null
  /** Longest time between two answers that the client got. */
  readonly clientGapMs: number
}

/** The VM did not go to another machine, or that is no machine of the drill's own. */
export const UNSEEN: Pick<DeathReport, 'detectMs' | 'leaseMs' | 'loadMs' | 'blackoutMs'> = {
  detectMs: null,
  leaseMs: null,
  loadMs: null,
  blackoutMs: null,
}

/** What a drill of failovers found. Figures that it did not come to are null. */
export interface FailoverReport {
  readonly ok: boolean
  readonly accel: string
  readonly guestMemoryBytes: number
  readonly backups: number
  /** Keys that the server said it has. */
  readonly acknowledged: number | null
  /** Of them, those that it did not have at the end. */
  readonly missing: number | null
  /** Of them, those that were written more than once. */
  readonly duplicated: number | null
  /** The one TCP connection of the client lived through all deaths. */
  readonly connectionSurvived: boolean | null
  /** Times that a copy was seen running after another had taken over; null: nobody looked. */
  readonly secondCopies: number | null
  /** Of each death. */
  readonly clientGapMs: readonly number[]
  /** What the VM sent: seen outside, and undone by a failover before anybody saw it. */
  readonly packetsReleased: number | null
  readonly packetsDropped: number | null
  /** Of checkpoints, in milliseconds; the lag is that until backups have them. */
  readonly pauseMsMedian: number | null
  readonly lagMsMedian: number | null
  /** Most that backups lacked at a time, as far as it was looked at. */
  readonly backlogBytesMax: number | null
  readonly kills: readonly DeathReport[]
  /** Why it is not ok. */
  readonly failures: readonly string[]
}

/** What the drill found, and null for all that it did not come to. */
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

/** The report for a person. */
export function describeFailovers(report: FailoverReport): readonly string[] {
  const { ok, kills, clientGapMs, acknowledged, missing, duplicated, failures } = report
  const deaths = kills.length === 1 ? '1 death' : `${kills.length} deaths`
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
    ok ? 'ok: nothing was lost, and the connection never ended' : `FAILED: ${failures.join('; ')}`,
  ]
}

/** Who led the shared state is apart: another must lead before it grants the lease. */
function gapsByKind(kills: readonly DeathReport[]): readonly string[] {
  const nameOf = ({ how, ledPrimary, ranVm }: DeathReport): string =>
    how +
    (ranVm === false ? ' of the backup' : '') +
    (ledPrimary ? ', which led the shared state' : '')
  const names = [...new Set(kills.map(nameOf))]
  if (names.length < 2) return []
  return names.map((name) => {
    const gaps = kills.filter((kill) => nameOf(kill) === name).map(({ clientGapMs }) => clientGapMs)
    const most = gaps.length === 1 ? '' : `, ${Math.max(...gaps)} ms at most of ${gaps.length}`
    return `  ${name}: ${Math.round(median(gaps))} ms${most}`
  })
}
