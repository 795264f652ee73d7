import type { StandbyFigures } from '../../core/standby-record.ts'
import { PROMPT_MS, type Waits } from '../paced-requests.ts'
import { inSeconds } from '../project/report.ts'
import type { StepKind } from './options.ts'

/** One step, from its start until the network was whole again. */
export interface StepReport extends Waits {
  readonly kind: StepKind
  /** What happened, as a sentence. */
  readonly what: string
  readonly durationMs: number
  /** It is absent without a guest. */
  readonly standby?: StandbyFigures
  /** The longest round of reads and writes, while a volume was mounted. */
  readonly volumeWaitMs?: number
}

/** The result of `drill upgrade`. */
export interface MaintenanceReport {
  readonly ok: boolean
  /** The first check that failed. */
  readonly problem?: string
  readonly steps: readonly StepReport[]
  /** The waits of all requests, also between steps. It is null if the drill ended early. */
  readonly client: Waits | null
}

/** The result of `drill soak`. */
export interface SoakReport extends MaintenanceReport {
  readonly seed: number
  /** The percentage of requests that were answered within 2 s, rounded down. */
  readonly promptPercent: number | null
}

export function sumOfWaits(all: readonly Waits[]): Waits {
  return {
    requests: all.reduce((sum, { requests }) => sum + requests, 0),
    late: all.reduce((sum, { late }) => sum + late, 0),
    longestMs: all.reduce((most, { longestMs }) => Math.max(most, longestMs), 0),
  }
}

/** Adds the share of prompt answers to a report, which fails if that is below `aim` percent. */
export function judgeSoak(
  report: MaintenanceReport,
  { aim, seed }: { readonly aim: number; readonly seed: number },
): SoakReport {
  if (report.client === null) return { ...report, seed, promptPercent: null }
  const { requests, late } = report.client
  const promptPercent = Math.floor((100_000 * (requests - late)) / requests) / 1_000
  const missed = { ok: false, problem: `fewer than ${aim} % of the answers came in time` }
  return { ...report, seed, promptPercent, ...(promptPercent < aim && missed) }
}

export function describeStep(step: StepReport): string {
  const { what, durationMs, longestMs, late, standby, volumeWaitMs } = step
  const figures = [
    `the client waited ${inSeconds(longestMs)} at most`,
    ...(late > 0 ? [`${late} late`] : []),
    ...(volumeWaitMs === undefined ? [] : [`the volume ${inSeconds(volumeWaitMs)}`]),
    ...(standby?.unprotectedMs
      ? [`no standby in sync for ${inSeconds(standby.unprotectedMs)}`]
      : []),
  ]
  return `${what} (${inSeconds(durationMs)}): ${figures.join(', ')}`
}

export function describeUpgrade(report: MaintenanceReport): readonly string[] {
  return [...describeFigures(report), verdictOf(report)]
}

export function describeSoak(report: SoakReport): readonly string[] {
  const { client, promptPercent } = report
  const share =
    `${promptPercent} % of ${client?.requests} requests ` +
    `were answered within ${PROMPT_MS / 1_000} s`
  const waits = client ? [share, ...describeLate(client, report.steps)] : []
  return [...describeFigures(report), ...waits, verdictOf(report)]
}

/** Says how many answers were late in each kind of step, and outside of all steps. */
function describeLate(client: Waits, steps: readonly StepReport[]): readonly string[] {
  const kinds = [...Map.groupBy(steps, ({ kind }) => kind)].map(([kind, ofKind]) => {
    const { late, longestMs } = sumOfWaits(ofKind)
    const longest = `the longest wait ${inSeconds(longestMs)}`
    return `  ${kind}: ${late} late in ${countOf(ofKind)}, ${longest}`
  })
  return [...kinds, `  between steps: ${client.late - sumOfWaits(steps).late} late`]
}

function countOf({ length }: readonly StepReport[]): string {
  return `${length} ${length === 1 ? 'step' : 'steps'}`
}

function describeFigures({ client, steps }: MaintenanceReport): readonly string[] {
  if (client === null) return []
  const lines = [`the longest wait of the client was ${inSeconds(client.longestMs)}`]
  const watched = steps.flatMap(({ kind, standby }) => (standby ? [{ kind, ...standby }] : []))
  const [worst] = watched.toSorted((one, other) => other.unprotectedMs - one.unprotectedMs)
  if (worst === undefined) return lines
  const unobservedMs = Math.max(...watched.map((one) => one.unobservedMs))
  return [
    ...lines,
    worst.unprotectedMs === 0
      ? 'every sample had a standby in sync'
      : `the longest time without a standby in sync was ${inSeconds(worst.unprotectedMs)}, ` +
        `in the step ${worst.kind}`,
    `  samples were at most ${inSeconds(unobservedMs)} apart`,
  ]
}

function verdictOf({ ok, problem, steps }: MaintenanceReport): string {
  return ok ? `ok: no acknowledged write was lost in ${countOf(steps)}` : `FAILED: ${problem}`
}
