/** Tunes V8 for a mostly idle daemon. The figures are for x86-64 and Node 24.21 (ADR 0028). */
import { BusyMeter, isLoaded, isQuiet, type Reading } from './core/busy-meter.ts'

const POLL_INTERVAL_MS = 250
const LOAD_INTERVAL_MS = 1_000
/**
 * How often the young generation's size is polled while it may grow, since V8's limit cannot change
 * at run time. One long synchronous task can therefore exceed {@link YOUNG_BYTES_MAX}.
 */
const GROWTH_INTERVAL_MS = 20
/** The size at which the young generation stops growing. V8's own limit is 128 MiB. */
const YOUNG_BYTES_MAX = 16 * 2 ** 20
/**
 * By how much a heap of at most `heapBytesMax` may grow under load until its next full collection.
 * More takes fewer collections, and more memory. V8 by itself leaves a larger heap enough room.
 */
const OLD_GROWTH = { percent: 200, heapBytesMax: 64 * 2 ** 20 } as const
/** How often an idle daemon considers a full collection. By the first time, it has started. */
const COLLECT_INTERVAL_MS = 30_000
/** The growth of the old generation that is worth a full collection, which takes 50 to 100 ms. */
const GARBAGE_BYTES_MIN = 2 * 2 ** 20
/**
 * These give a new context the function `gc`, which then drops the bytecode that has not run since
 * the last collection. `after` is V8's default, without which it would reject packed bytecode.
 */
const EXPOSE_GC = { during: '--expose-gc', after: '--no-expose-gc' } as const
const DROP_BYTECODE = { during: '--bytecode-old-age=1', after: '--bytecode-old-age=6' } as const

/** Over how many intervals a process must be quiet. V8 often frees its garbage sooner. */
const QUIET_INTERVALS = 30
/**
 * After this many such periods without load, memory is released only once in as many. An idle
 * process would otherwise keep faulting in the few pages that it needs again and again.
 */
const CALM_PERIODS = 6
/**
 * The growth of anonymous memory that is worth V8's last-resort collection, and the intervals until
 * the next one. It stalls a host process for about 40 ms.
 */
const RELEASE = { bytesMin: 8 * 2 ** 20, gapIntervals: 180 } as const

/** Returns the memory that `malloc` has free to the system. It never rejects. */
export type TrimMalloc = () => Promise<void>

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

/** Returns true for `up`, and for `join` at a terminal, which may go on to run the node. */
export function mayRunDaemon(): boolean {
  const { argv, stdout } = process
  if (isInternalRole()) return false
  return argv.includes('up') || (argv.includes('join') && stdout.isTTY)
}

/** Returns true for a process that a daemon or a drill has started, such as the host of a VM. */
export function isInternalRole(): boolean {
  return process.argv[2] === 'internal'
}

/**
 * Turns the JIT compilers off until the daemon gets busy. Call it before loading other modules,
 * because memory that grows during startup is not released. This saves about 17 MB, and costs a
 * quarter more CPU time while idle.
 */
export function tuneEngine(trim: TrimMalloc): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  setFlagsFromString('--semi-space-growth-factor=1')

  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  // Respect the user's own compiler flags.
  if (/jitless|lite-mode|sparkplug|maglev|turbofan|--(no-)?opt\b/.test(given))
    return growUnderLoad(trim)
  const hasMaglev = Reflect.get(process.config.variables, 'v8_enable_maglev') === 1
  const flags = hasMaglev ? [...FLAGS, ...MAGLEV_FLAGS] : FLAGS
  for (const { idle } of flags) setFlagsFromString(idle)
  const meter = new BusyMeter()
  const collecting = collectWhileIdle()
  const timer = setInterval(() => {
    if (!meter.isBusy(read())) return
    clearInterval(timer)
    clearInterval(collecting)
    for (const { busy } of flags) setFlagsFromString(busy)
    growUnderLoad(trim)
  }, POLL_INTERVAL_MS).unref()
}

/**
 * Frees the garbage and the bytecode that startup and later bursts of work leave behind. An idle
 * daemon allocates so little that V8 would keep them for many minutes.
 */
function collectWhileIdle(): NodeJS.Timeout {
  const { getHeapSpaceStatistics } = process.getBuiltinModule('node:v8')
  const oldBytes = (): number =>
    getHeapSpaceStatistics().reduce(
      (sum, space) => sum + (space.space_name === 'new_space' ? 0 : space.space_used_size),
      0,
    )
  let liveBytes = 0
  return setInterval(() => {
    if (oldBytes() < liveBytes + GARBAGE_BYTES_MIN) return
    collect('gc()', [EXPOSE_GC, DROP_BYTECODE])
    liveBytes = oldBytes()
  }, COLLECT_INTERVAL_MS).unref()
}

function collect(call: string, flags: readonly Record<'during' | 'after', string>[]): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  for (const { during } of flags) setFlagsFromString(during)
  process.getBuiltinModule('node:vm').runInNewContext(call)
  for (const { after } of flags) setFlagsFromString(after)
}

/**
 * Lets the young generation grow while the daemon is under load. At its idle size of 2 MiB, data in
 * flight survives into the old generation. V8 shrinks it again when the load ends.
 */
function growUnderLoad(trim: TrimMalloc): void {
  const { getHeapSpaceStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  const hasRoom = (): boolean =>
    getHeapSpaceStatistics().some(
      ({ space_name, space_size }) => space_name === 'new_space' && space_size < YOUNG_BYTES_MAX,
    )
  let growing: NodeJS.Timeout | undefined
  const allowGrowth = (isAllowed: boolean): void => {
    if (isAllowed === (growing !== undefined)) return
    setFlagsFromString(`--semi-space-growth-factor=${isAllowed ? 2 : 1}`)
    clearInterval(growing)
    growing = undefined
    if (isAllowed) growing = setInterval(() => allowGrowth(hasRoom()), GROWTH_INTERVAL_MS).unref()
  }
  watchLoad((hasLoad) => allowGrowth(hasLoad && hasRoom()))
  tuneOldGeneration(trim)
}

/**
 * Makes full collections rare while the process is under load. V8 starts one when a small heap has
 * grown by about 10 MB, and counts new buffers too, so a transfer takes several a second. The
 * process holds up to twice its live heap in garbage instead, which is released after the load.
 */
export function tuneOldGeneration(trim: TrimMalloc): void {
  const { getHeapStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  let percent = 0 // V8 chooses by itself.
  const release = releaseWhenQuiet(trim)
  watchLoad((hasLoad) => {
    release(hasLoad)
    const mayGrow = hasLoad && getHeapStatistics().used_heap_size <= OLD_GROWTH.heapBytesMax
    const wanted = mayGrow ? OLD_GROWTH.percent : 0
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`)
    percent = wanted
  })
}

/**
 * Returns a listener for {@link watchLoad} that gives the memory of a past load back to the system.
 * Otherwise dead buffers, V8's spare pages and what `malloc` has free would stay: a quiet process
 * allocates too little for V8 to collect, and an ordinary collection keeps its pages in a pool.
 * Lower fixed limits, such as `MALLOC_TRIM_THRESHOLD_`, would slow a busy process all the time.
 */
function releaseWhenQuiet(trim: TrimMalloc): (hasLoad: boolean) => void {
  let from = read()
  let intervals = 0
  let calmPeriods = 0
  let waitIntervals = 0
  let leastBytes = 0
  const release = async (): Promise<void> => {
    await trim()
    const bytes = anonymousBytes()
    leastBytes = Math.min(leastBytes, bytes)
    if (waitIntervals > 0 || bytes < leastBytes + RELEASE.bytesMin) return
    waitIntervals = RELEASE.gapIntervals
    collect("gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })", [EXPOSE_GC])
    await trim()
    leastBytes = anonymousBytes()
  }
  return (hasLoad) => {
    waitIntervals--
    if (hasLoad) calmPeriods = 0
    if (++intervals % QUIET_INTERVALS !== 0) return
    const to = read()
    const isDue = ++calmPeriods < CALM_PERIODS || calmPeriods % CALM_PERIODS === 0
    if (isDue && isQuiet({ from, to })) void release()
    from = to
  }
}

/** The resident size would include the memory of a guest, so it serves only without /proc. */
function anonymousBytes(): number {
  try {
    const status = process.getBuiltinModule('node:fs').readFileSync('/proc/self/status', 'latin1')
    return Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) * 1_024
  } catch {
    return process.memoryUsage.rss()
  }
}

/** Reports after each interval whether the process was under load in it. */
function watchLoad(report: (hasLoad: boolean) => void): void {
  let from = read()
  setInterval(() => {
    const to = read()
    report(isLoaded({ from, to }))
    from = to
  }, LOAD_INTERVAL_MS).unref()
}

function read(): Reading {
  const { user, system } = process.cpuUsage()
  const { events } = performance.nodeTiming.uvMetricsInfo
  return { nowMs: process.uptime() * 1_000, usedMs: (user + system) / 1_000, events }
}
