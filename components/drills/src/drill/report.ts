/** The result of `drill network`. Figures that the drill did not reach are null. */
export interface NetworkReport {
  readonly ok: boolean
  readonly nodes: number
  /** The time from the start of the last daemon until the mesh was complete. */
  readonly formationMs: number | null
  /** The reasons why outsiders were refused, from the members' audit logs. */
  readonly refused: readonly string[]
  /** The time from the command until every member had dropped the revoked node. */
  readonly revokedDroppedMs: number | null
  /** The longest time from restarting a killed daemon until the mesh was complete. */
  readonly healedMs: number | null
  /** The median resident memory of the daemons at the end. */
  readonly rssBytesMedian: number | null
  /** The guarantee that was violated, if any. */
  readonly problem?: string
}

export function renderNetworkReport(report: NetworkReport): readonly string[] {
  const { ok, nodes, formationMs, refused, revokedDroppedMs, healedMs, rssBytesMedian } = report
  const ms = (value: number | null): string => (value === null ? '-' : `${value} ms`)
  const mebibytes = rssBytesMedian === null ? '-' : `${Math.round(rssBytesMedian / 2 ** 20)} MiB`
  return [
    `nodes      ${nodes}`,
    `formed     ${ms(formationMs)} after the last start`,
    `refused    ${refused.join(', ') || '-'}`,
    `revoked    dropped everywhere after ${ms(revokedDroppedMs)}`,
    `healed     ${ms(healedMs)} after a restart`,
    `memory     ${mebibytes} (median)`,
    ok ? 'ok' : `FAILED     ${report.problem ?? ''}`,
  ]
}

/** The result of `drill state`. */
export interface PrimaryReport {
  readonly ok: boolean
  readonly nodes: number
  /** The numbers of answered writes and reads, and of calls with an unknown outcome. */
  readonly writes: number
  readonly reads: number
  readonly unknown: number
  /** How often a client's acknowledged write was not found. */
  readonly lost: number
  /** Each fault, with the time from its start until the next acknowledged write. */
  readonly faults: readonly { readonly what: string; readonly writeAgainMs: number }[]
  /** For each fault, how many followers called for an election because probes failed. */
  readonly probeElections?: Readonly<Record<string, number>>
  /** The step that was not possible here, if any. */
  readonly skipped?: string
  /** The guarantee that was violated, if any. */
  readonly problem?: string
}

export function renderPrimaryReport(report: PrimaryReport): readonly string[] {
  const { ok, nodes, lost, faults, skipped, problem } = report
  return [
    `nodes      ${nodes}`,
    `calls      ${describeCalls(report)}`,
    ...faults.map(
      ({ what, writeAgainMs }) => `fault      ${what}: writes after ${writeAgainMs} ms`,
    ),
    ...(skipped === undefined ? [] : [`skipped    ${skipped}`]),
    `lost       ${lost}`,
    ok ? 'ok' : `FAILED     ${problem ?? ''}`,
  ]
}

export function describeCalls(calls: Pick<PrimaryReport, 'writes' | 'reads' | 'unknown'>): string {
  return `${calls.writes} writes, ${calls.reads} reads, ${calls.unknown} of unknown outcome`
}

export function medianOf(values: readonly number[]): number | null {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? null
}
