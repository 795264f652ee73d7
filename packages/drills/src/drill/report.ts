/** What a drill of a network found. Figures that it did not come to are null. */
export interface NetworkReport {
  readonly ok: boolean
  readonly nodes: number
  /** From the start of the last daemon until all are connected with all. */
  readonly formationMs: number | null
  /** Why strangers were refused, as it stands in the audit log of every member. */
  readonly refused: readonly string[]
  /** From the command until every member has dropped the revoked one. */
  readonly revokedDroppedMs: number | null
  /** From the start of a killed daemon until all are connected with all; the slowest. */
  readonly healedMs: number | null
  /** Resident memory of a daemon, at the end. */
  readonly rssBytesMedian: number | null
  /** The promise that was broken; absent if none was. */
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

/** What a drill of the shared state found. */
export interface PrimaryReport {
  readonly ok: boolean
  readonly nodes: number
  /** Answered calls of clients, and those whose outcome nobody knows. */
  readonly writes: number
  readonly reads: number
  readonly unknown: number
  /** Clients that did not find what had been acknowledged to them. */
  readonly lost: number
  /** Of each fault, from its beginning until a write was acknowledged again. */
  readonly faults: readonly { readonly what: string; readonly writeAgainMs: number }[]
  /** What could not be done here; absent if all was. */
  readonly skipped?: string
  /** The promise that was broken; absent if none was. */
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
