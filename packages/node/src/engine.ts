/** Settings of V8 for a daemon, which mostly waits. Figures: x86-64, Node 24.21 (ADR 0028). */
import { BusyMeter } from './core/busy-meter.ts'

const POLL_INTERVAL_MS = 250

/** Compilers to machine code take 10 MB from their first use on. `busy` is V8's default. */
const FLAGS = [
  { idle: '--no-sparkplug', busy: '--sparkplug' },
  { idle: '--no-turbofan', busy: '--turbofan' },
  { idle: '--optimize-for-size', busy: '--no-optimize-for-size' },
] as const
const MAGLEV_FLAGS = [
  { idle: '--no-maglev', busy: '--maglev' },
  // Without Maglev, V8 looks at a function again after so many calls, also when it is back by then.
  { idle: '--invocation-count-for-turbofan=200', busy: '--invocation-count-for-turbofan=3000' },
] as const

/** Before anything is loaded, for what a start makes grow stays. */
export function tuneEngine(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  // The space for young objects: 12 MB. A busy daemon collects its garbage more often.
  setFlagsFromString('--semi-space-growth-factor=1')

  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  // The user has chosen.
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
