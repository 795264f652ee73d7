import { renderTable } from '@mycelium/component/cli'
import type { HealthFault, Role } from './options.ts'

export interface HealthTrial {
  readonly fault: HealthFault
  readonly role: Role
  /** The time from the fault until `status` reported it on every node. */
  readonly namedMs: number
  /** What `status` said, without the id of the node. */
  readonly message: string
  readonly fix: string
}

/** The result of `drill health`, which stops at the first violated guarantee. */
export interface HealthReport {
  readonly ok: boolean
  readonly trials: readonly HealthTrial[]
  /** The guarantee that was violated, if any. */
  readonly problem?: string
  /** With a problem, the last lines that each running daemon has logged, by its name. */
  readonly logs?: Readonly<Record<string, readonly string[]>>
}

export function describeHealth(report: HealthReport): readonly string[] {
  const { ok, trials, problem = '', logs = {} } = report
  const rows = trials.map(({ fault, role, namedMs, message }) => {
    return [fault, role, `${(namedMs / 1_000).toFixed(1)} s`, message]
  })
  return [
    ...renderTable(['FAULT', 'ON', 'REPORTED AFTER', 'STATUS SAYS'], rows),
    ...Object.entries(logs).flatMap(([name, lines]) => lines.map((line) => `${name}: ${line}`)),
    ok
      ? 'ok: every node reported each fault with its machine and a fix, and the rest kept working'
      : `FAILED: ${problem}`,
  ]
}
