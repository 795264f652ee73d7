/** A problem that an operator must fix, such as clock skew or a duplicate identity. */

export interface Warning {
  readonly name: 'clock' | 'certificate' | 'identity' | 'membership'
  readonly message: string
  /** What to do. */
  readonly fix: string
}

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

const SET_CLOCK = 'sudo timedatectl set-ntp true'
const REJOIN = 'stop the node, move its data directory away, and join with a new token'

export const sentenceOf = ({ message, fix }: Warning): string => `${message}: ${fix}`

export const isOff = (aheadMs: number): boolean => Math.abs(aheadMs) >= CLOCK_OFF_MS_MIN

/** Formats a clock offset, such as `10 minutes behind` or `2 hours ahead of`. */
export function differenceOf(aheadMs: number): string {
  return `${spanOf(Math.abs(aheadMs))} ${aheadMs < 0 ? 'behind' : 'ahead of'}`
}

/**
 * Returns a clock skew warning. It blames this machine if it differs from most peers, else a peer.
 * A clock counts only if it is off by `offMsMin` whatever the error of its measurement.
 */
export function clockWarning(
  clocks: readonly ComparedClock[],
  unixMs: number,
  offMsMin: number = CLOCK_OFF_MS_MIN,
): Warning | undefined {
  const off = clocks.filter(({ aheadMs, errorMs = 0 }) => Math.abs(aheadMs) - errorMs >= offMsMin)
  if (off[0] === undefined) return undefined
  const { peer, aheadMs } = off[0]
  const first =
    2 * off.length > clocks.length
      ? `the clock of this machine is ${differenceOf(-aheadMs)} that of ${peer}`
      : `the clock of ${peer} is ${differenceOf(aheadMs)} that of this machine`
  const more = off.length > 1 ? ` (${off.length} of ${clocks.length} members differ)` : ''
  const fix = `it is ${timeOf(unixMs)} here; on the machine that is wrong, run ${SET_CLOCK}`
  return { name: 'clock', message: first + more, fix }
}

/** Returns a warning about clocks that differ too little to keep nodes from connecting. */
export function clockStepWarning(
  clocks: readonly ComparedClock[],
  unixMs: number,
): Warning | undefined {
  const warning = clockWarning(clocks, unixMs, CLOCK_STEP_MS_MIN)
  if (warning === undefined) return undefined
  const message = `${warning.message}, so a guest's clock would jump in a takeover`
  return { ...warning, message, fix: `on both machines, run ${SET_CLOCK}` }
}

/**
 * Returns a warning if this node's certificate starts so far in the future that peers refuse it.
 */
export function certificateWarning(
  { notBefore }: { readonly notBefore: number },
  unixMs: number,
): Warning | undefined {
  const earlyMs = notBefore * 1_000 - unixMs
  if (earlyMs <= 2 * CLOCK_OFF_MS_MIN) return undefined
  return {
    name: 'certificate',
    message: `the certificate of this node only becomes valid in ${spanOf(earlyMs)}`,
    fix:
      `if it is not ${timeOf(unixMs)}, run ${SET_CLOCK}; otherwise an authority replaces it once ` +
      `one is reachable, if it is at most 30 days early; beyond that, ${REJOIN}`,
  }
}

/** Returns the warning for two machines that use the same node identity. */
export function twinsWarning({
  node,
  witness,
  role,
  olderHost,
  youngerHost,
}: DuplicateIdentity): Warning {
  const [older, younger] = [olderHost, youngerHost].map((host) => (host ? ` (${host})` : ''))
  const messages = {
    witness:
      `two machines have the identity of ${node}; the one that started first${older} continues, ` +
      `and the other${younger} is excluded`,
    older:
      `another machine${younger} has the identity of this node, according to ${witness}; ` +
      'it started later and is excluded',
    younger:
      `another machine${older} has the identity of this node and started first, so this one ` +
      'is excluded until it is restarted',
  }
  return { name: 'identity', message: messages[role], fix: `on the cloned machine, ${REJOIN}` }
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
