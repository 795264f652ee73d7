import { inSeconds } from '../project/report.ts'
import type { SickFault } from '../sick/faults.ts'
import type { Operation, Victim } from './options.ts'

/** One operation after which all rules held. */
export interface WeekStepReport {
  readonly operation: Operation
  readonly victim: Victim
  /** False if the operation had already ended when the power failed. */
  readonly wasInterrupted: boolean
  /** What made a machine sick after the power was back. */
  readonly fault?: SickFault
  /** The commands that the owner typed on the verdict's advice. */
  readonly advice: readonly string[]
  /** How many rows a rollback or a recovery has dropped as announced. */
  readonly dropped: number
  /** How many alerts began. */
  readonly alerts: number
  /** The longest time without a row or without a page. */
  readonly outageMs: number
  /** The time from the beginning of the step until all was well again. */
  readonly tookMs: number
}

/** The result of `drill week`. */
export interface WeekReport {
  readonly ok: boolean
  readonly seed: number
  readonly steps: readonly WeekStepReport[]
  /** The number of rows that the database acknowledged. */
  readonly acknowledged: number
  /** The step that failed, and the rule that it broke. */
  readonly failures: readonly string[]
}

export function describeStep(step: WeekStepReport): string {
  const { operation, victim, wasInterrupted, advice, dropped, alerts, outageMs } = step
  return [
    `${operation}, with a power failure (${victim}) ${wasInterrupted ? 'in' : 'after'} it`,
    ...(step.fault ? [`then the fault ${step.fault}`] : []),
    `the client waited ${inSeconds(outageMs)}`,
    `${alerts} ${alerts === 1 ? 'alert' : 'alerts'}`,
    ...(dropped > 0 ? [`${dropped} rows dropped as announced`] : []),
    advice.length > 0 ? `the owner typed ${advice.join(', ')}` : 'no command was needed',
  ].join('; ')
}

/** Formats the report for the terminal. */
export function describeWeek({ ok, steps, acknowledged, failures }: WeekReport): readonly string[] {
  return [
    ...steps.map(describeStep),
    ok
      ? `ok: none of ${acknowledged} rows was lost unannounced, the verdict was true, and its ` +
        'advice helped'
      : `FAILED: ${failures.join('; ')}`,
  ]
}
