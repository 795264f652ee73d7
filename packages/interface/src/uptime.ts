/** Reads the time since boot, including suspend. On Linux that is a file, so it is read rarely. */
import { uptime } from 'node:os'

/** The wall clock has whole milliseconds, so its lead over the monotonic clock varies by one. */
const JITTER_MS = 2
/** How long a reading is used. A wall clock that is set back can hide a suspend for that long. */
const READING_MS_MAX = 1_000

export interface TimeSources {
  readonly uptimeSeconds: () => number
  /** It advances during suspend. */
  readonly unixMs: () => number
  /** It stands still during suspend. */
  readonly awakeMs: () => number
}

const SYSTEM: TimeSources = {
  uptimeSeconds: readUptime,
  unixMs: () => Date.now(),
  awakeMs: () => performance.now(),
}

/**
 * Returns a function that gives the seconds since boot. It continues its last reading until the
 * wall clock jumps, as it does after a suspend.
 */
export function createUptimeReader(sources: TimeSources = SYSTEM): () => number {
  const { uptimeSeconds, unixMs, awakeMs } = sources
  const last = { seconds: 0, at: -Infinity, leadMs: 0 }
  return () => {
    const now = awakeMs()
    const leadMs = unixMs() - now
    if (Math.abs(leadMs - last.leadMs) <= JITTER_MS && now - last.at < READING_MS_MAX) {
      return last.seconds + (now - last.at) / 1_000
    }
    const seconds = uptimeSeconds()
    const readAt = awakeMs()
    // A process that was preempted meanwhile does not know to which moment the reading belongs.
    Object.assign(last, { seconds, leadMs, at: readAt - now > JITTER_MS ? -Infinity : readAt })
    return seconds
  }
}

/**
 * The monotonic clocks of macOS and Windows count a suspend by themselves, whereas their uptime has
 * steps of up to a second, by which a lease could end early.
 */
function readUptime(): number {
  const isMonotonic = process.platform === 'darwin' || process.platform === 'win32'
  return isMonotonic ? Number(process.hrtime.bigint()) / 1e9 : uptime()
}
