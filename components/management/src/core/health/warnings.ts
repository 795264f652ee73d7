/** Finds what an operator must fix about a node's clock, certificate or identity. */
import type { Finding } from '@mycelium/component/core'
import { FINDINGS } from './findings.ts'

interface ComparedClock {
  readonly peer: string
  /** How far the peer's clock is ahead of the local one. */
  readonly aheadMs: number
  /** The most by which `aheadMs` can be wrong. */
  readonly errorMs?: number
}

interface DuplicateIdentity {
  readonly node: string
  readonly witness: string
  readonly role: 'witness' | 'older' | 'younger'
  readonly olderHost?: string | undefined
  readonly youngerHost?: string | undefined
}

/**
 * The clock skew that is blamed if nodes do not connect. It is half of what certificates tolerate,
 * so the warning comes before any node is refused.
 */
export const CLOCK_OFF_MS_MIN = 60_000
/** The clock skew that causes a warning, because a takeover steps a guest's clock by as much. */
const CLOCK_STEP_MS_MIN = 1_000

const UNITS = [
  [365.25 * 86_400_000, 'years'],
  [86_400_000, 'days'],
  [3_600_000, 'hours'],
  [60_000, 'minutes'],
] as const

export const sentenceOf = ({ message, fix }: Finding): string => `${message}: ${fix}`

export const isOff = (aheadMs: number): boolean => Math.abs(aheadMs) >= CLOCK_OFF_MS_MIN

/** Formats a clock offset, such as `10 minutes behind` or `2 hours ahead of`. */
export function differenceOf(aheadMs: number): string {
  return `${spanOf(Math.abs(aheadMs))} ${aheadMs < 0 ? 'behind' : 'ahead of'}`
}

/** Returns a warning about clocks that differ enough to keep nodes from connecting. */
export function clockWarning(
  clocks: readonly ComparedClock[],
  unixMs: number,
): Finding | undefined {
  const skew = skewOf(clocks, CLOCK_OFF_MS_MIN)
  return skew && FINDINGS.clock({ ...skew, time: timeOf(unixMs) })
}

/** Returns a warning about clocks that differ too little for that. */
export function clockStepWarning(clocks: readonly ComparedClock[]): Finding | undefined {
  const skew = skewOf(clocks, CLOCK_STEP_MS_MIN)
  return skew && FINDINGS['clock-step'](skew)
}

/**
 * Describes a clock skew. It blames this machine if it differs from most peers, else a peer. A
 * clock counts only if it is off by `offMsMin` whatever the error of its measurement.
 */
function skewOf(
  clocks: readonly ComparedClock[],
  offMsMin: number,
): Record<'one' | 'difference' | 'other' | 'more', string> | undefined {
  const off = clocks.filter(({ aheadMs, errorMs = 0 }) => Math.abs(aheadMs) - errorMs >= offMsMin)
  if (off[0] === undefined) return undefined
  const { peer, aheadMs } = off[0]
  const more = off.length > 1 ? ` (${off.length} of ${clocks.length} members differ)` : ''
  return 2 * off.length > clocks.length
    ? { one: '{this machine}', difference: differenceOf(-aheadMs), other: peer, more }
    : { one: peer, difference: differenceOf(aheadMs), other: '{this machine}', more }
}

/**
 * Returns a warning if this node's certificate starts so far in the future that peers refuse it.
 */
export function certificateWarning(
  { notBefore }: { readonly notBefore: number },
  unixMs: number,
): Finding | undefined {
  const earlyMs = notBefore * 1_000 - unixMs
  if (earlyMs <= 2 * CLOCK_OFF_MS_MIN) return undefined
  return FINDINGS.certificate({ span: spanOf(earlyMs), time: timeOf(unixMs) })
}

/** Returns the warning for two machines that use the same node identity. */
export function twinsWarning({
  node,
  witness,
  role,
  olderHost,
  youngerHost,
}: DuplicateIdentity): Finding {
  const noteOf = (host?: string): string => (host ? ` (${host})` : '')
  const values = { node, witness, older: noteOf(olderHost), younger: noteOf(youngerHost) }
  return FINDINGS[`twin-${role}`](values)
}

/**
 * Formats a duration. It is a measurement, so one second short of 2 hours is rounded to 2 hours.
 */
function spanOf(ms: number): string {
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} seconds`
  const [unitMs, unit] = UNITS.find(([length]) => ms >= 1.95 * length) ?? [1_000, 'seconds']
  return `${Math.round(ms / unitMs)} ${unit}`
}

function timeOf(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}
