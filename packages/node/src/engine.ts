/** Settings of V8 for a daemon, which mostly waits. Figures: x86-64, Node 24.21 (ADR 0028). */
import { BusyMeter } from './core/busy-meter.ts'

const LOOK_MS = 250

/** Before anything is loaded, for what a start makes grow stays. */
export function tuneEngine(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  // The space for young objects: 12 MB. A busy daemon collects its garbage more often.
  setFlagsFromString('--semi-space-growth-factor=1')

  // Compilers to machine code: 10 MB from their first use on. They come with the first real work.
  const hasMaglev = Reflect.get(process.config.variables, 'v8_enable_maglev') === 1
  const compilers = ['sparkplug', ...(hasMaglev ? ['maglev'] : []), 'turbofan']
  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  // The user has chosen.
  if (/jitless|lite-mode|sparkplug|maglev|turbofan|--(no-)?opt\b/.test(given)) return
  for (const name of compilers) setFlagsFromString(`--no-${name}`)
  setFlagsFromString('--optimize-for-size')
  const meter = new BusyMeter()
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage()
    if (!meter.isBusy({ nowMs: process.uptime() * 1_000, usedMs: (user + system) / 1_000 })) return
    clearInterval(timer)
    setFlagsFromString('--no-optimize-for-size')
    for (const name of compilers) setFlagsFromString(`--${name}`)
  }, LOOK_MS).unref()
}
