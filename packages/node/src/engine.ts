/** Tunes V8 for a mostly idle daemon. The figures are for x86-64 and Node 24.21 (ADR 0028). */
import { BusyMeter } from './core/busy-meter.ts'

const POLL_INTERVAL_MS = 250

/** The JIT compilers use 10 MB once they have run. `busy` is V8's default. */
const FLAGS = [
  { idle: '--no-sparkplug', busy: '--sparkplug' },
  { idle: '--no-turbofan', busy: '--turbofan' },
  { idle: '--optimize-for-size', busy: '--no-optimize-for-size' },
] as const
const MAGLEV_FLAGS = [
  { idle: '--no-maglev', busy: '--maglev' },
  // Without Maglev, V8 reconsiders a function after this many calls, even if Maglev is on again.
  { idle: '--invocation-count-for-turbofan=200', busy: '--invocation-count-for-turbofan=3000' },
] as const

/**
 * Turns the JIT compilers off until the daemon gets busy. Call it before loading other modules,
 * because memory that grows during startup is not released.
 */
export function tuneEngine(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  // Limits the young generation to 12 MB. A busy daemon then collects garbage more often.
  setFlagsFromString('--semi-space-growth-factor=1')

  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  // Respect the user's own compiler flags.
  if (/jitless|lite-mode|sparkplug|maglev|turbofan|--(no-)?opt\b/.test(given)) return
  const hasMaglev = Reflect.get(process.config.variables, 'v8_enable_maglev') === 1
  const flags = hasMaglev ? [...FLAGS, ...MAGLEV_FLAGS] : FLAGS
  for (const { idle } of flags) setFlagsFromString(idle)
  const meter = new BusyMeter()
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage()
    if (!meter.isBusy({ nowMs: process.uptime() * 1_000, usedMs: (user + system) / 1_000 })) return
    clearInterval(timer)
    for (const { busy } of flags) setFlagsFromString(busy)
  }, POLL_INTERVAL_MS).unref()
}
