import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { Clock } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createDaemonClock, RECHECK_MS, rechecking } from '../src/daemon/clock.ts'
import { must } from './commands-kit.ts'

const bin = fileURLToPath(new URL('../src/bin.ts', import.meta.url))

/** Node options that fake an architecture for which there is no addon. */
const NO_ADDON = [
  '--import',
  "data:text/javascript,Object.defineProperty(process, 'arch', { value: 'none' })",
]

/** The resolution of /proc/uptime, which is CLOCK_BOOTTIME (proc(5)). */
const UPTIME_STEP_MS = 10

const uptimeMs = (): number => Number(readFileSync('/proc/uptime', 'utf8').split(' ', 1)[0]) * 1_000

describe('the clock of a daemon', () => {
  it('is CLOCK_BOOTTIME, and logs no warning', () => {
    const logged: string[] = []
    const clock = createDaemonClock({ logger: { log: (_, event) => logged.push(event) } })
    const before = uptimeMs()
    const now = clock.now()
    const after = uptimeMs()
    expect(now).toBeGreaterThanOrEqual(before)
    expect(now).toBeLessThanOrEqual(after + UPTIME_STEP_MS)
    expect(logged).toEqual([])
  })

  it('fires a timer soon after a suspend during which it became due', async () => {
    const { clock, awake, sleep } = sleepyClock()
    const fired: number[] = []
    rechecking(clock).schedule(60_000, () => fired.push(clock.now()))
    sleep(300_000)
    await awake.advance(RECHECK_MS)
    expect(fired).toEqual([300_000 + RECHECK_MS])
    expect(awake.pendingCount).toBe(0)
  })

  it('without a suspend, fires a timer once and on time, unless it was cancelled', async () => {
    const { clock, awake } = sleepyClock()
    const fired: number[] = []
    rechecking(clock).schedule(2.5 * RECHECK_MS, () => fired.push(clock.now()))
    const cancel = rechecking(clock).schedule(2 * RECHECK_MS, () => fired.push(-1))
    await awake.advance(1.5 * RECHECK_MS)
    cancel()
    await awake.advance(5 * RECHECK_MS)
    expect(fired).toEqual([2.5 * RECHECK_MS])
    expect(awake.pendingCount).toBe(0)
  })

  it('lets distant timers share one system timer, and fires overdue ones in order', async () => {
    const { clock, awake, sleep } = sleepyClock()
    const wrapped = rechecking(clock)
    const fired: number[] = []
    const cancels = [40, 30, 20, 900].map((at) => wrapped.schedule(at * 1e3, () => fired.push(at)))
    wrapped.schedule(25_000, cancels[1]!)
    expect(awake.pendingCount).toBe(1)
    sleep(60_000)
    await awake.advance(RECHECK_MS)
    expect(fired).toEqual([20, 40])
    cancels[3]!()
    expect(awake.pendingCount).toBe(0)
  })
})

/** Simulates CLOCK_BOOTTIME with timers that pause while the machine sleeps, as Node's do. */
function sleepyClock() {
  const awake = createVirtualClock()
  let asleepMs = 0
  const clock: Clock = {
    now: () => awake.now() + asleepMs,
    unixMs: () => awake.unixMs() + asleepMs,
    schedule: (at, callback) => awake.schedule(at - asleepMs, callback),
  }
  const sleep = (ms: number): void => {
    asleepMs += ms
  }
  return { clock, awake, sleep }
}

/** Starts a daemon, stops it once it is ready, and returns its warnings. */
async function warningsOf(options: readonly string[]): Promise<readonly string[]> {
  const args = ['--conditions=@mycelium/source', ...options, bin, 'up', '--dev']
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  onTestFinished(() => {
    child.kill('SIGKILL')
  })
  const stderr = text(child.stderr)
  const [line] = (await once(child.stdout, 'data')) as [Buffer]
  const folder = /--data-dir (\S+)\n$/.exec(`${line}`)?.[1] ?? ''
  await must('status', '--wait', '--timeout', '30', '--data-dir', folder)
  const exited = once(child, 'exit')
  child.kill('SIGTERM')
  expect(await exited).toEqual([0, null])
  return (await stderr)
    .trimEnd()
    .split('\n')
    .map((one) => JSON.parse(one) as { readonly level: string; readonly event: string })
    .filter(({ level }) => level === 'warn')
    .map(({ event }) => event)
}

describe('a daemon', () => {
  it('starts without a clock warning', async () => {
    expect(await warningsOf([])).toEqual([])
  })

  it('also runs without the addon, and warns once that the clock pauses in suspend', async () => {
    expect(await warningsOf(NO_ADDON)).toEqual(['the clock pauses during suspend'])
  })
})
