import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import type { DemoReport } from '@mycelium/drills/testing'
import { probeQemu, probeTiers } from '@mycelium/endophyte'
import { parseGuestTick, prepareGuestImage } from '@mycelium/images'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import {
  familyOf,
  survivors,
  watchSharedMemory,
  withEnvironment,
} from '../../packages/node/test/process-family.ts'

/** The options for a small guest that boots quickly. */
const SMALL = ['--memory', '96', '--working-set', '8', '--load', '200', '--seconds', '1']

interface Run {
  readonly child: ChildProcess & { readonly pid: number }
  readonly stdout: Promise<string>
  /** The progress lines printed so far. */
  readonly progress: string[]
  /** The temporary directory in which the drill creates its own. */
  readonly folder: string
  readonly sharedMemoryLeft: () => Promise<string[]>
  /** Waits for a line of progress that matches. */
  until(pattern: RegExp): Promise<void>
  /** Waits for the exit, and returns the exit code or signal. */
  end(): Promise<number | string>
}

/** Starts `mycelium drill memory -o json`, which is ended when the test finishes. */
function demo(...args: string[]): Run {
  return demoUnder([], args)
}

/** @param prefix - a wrapper command that runs the drill */
function demoUnder(prefix: readonly string[], args: readonly string[]): Run {
  const folder = mkdtempSync(join(tmpdir(), 'demo-e2e-'))
  chmodSync(folder, 0o711) // under root, QEMU runs as another user
  const sharedMemoryLeft = watchSharedMemory()
  const line = [...prefix, process.execPath, BUNDLE, 'drill', 'memory', '-o', 'json', ...args]
  const child = spawn(line[0] ?? '', line.slice(1), {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, TMPDIR: folder },
  })
  const { pid } = child
  if (pid === undefined) throw new Error('node did not start')
  const exited = once(child, 'exit') as Promise<[number | null, string | null]>
  const progress: string[] = []
  const checks = new Set<() => void>()
  const lines = createInterface({ input: child.stderr })
  lines.on('line', (line) => {
    progress.push(line)
    for (const check of [...checks]) check()
  })
  lines.on('close', () => {
    for (const check of [...checks]) check()
  })
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await survivors(withEnvironment(folder))
    rmSync(folder, { recursive: true, force: true })
  })
  return {
    child: Object.assign(child, { pid }),
    stdout: text(child.stdout),
    progress,
    folder,
    sharedMemoryLeft,
    until: (pattern) =>
      new Promise((resolve, reject) => {
        const check = (): void => {
          const isThere = progress.some((line) => pattern.test(line))
          if (!isThere && child.exitCode === null) return
          checks.delete(check)
          if (isThere) resolve()
          else reject(new Error(`no ${pattern} in:\n${progress.join('\n')}`))
        }
        checks.add(check)
        void exited.then(check)
        check()
      }),
    end: async () => {
      const [code, signal] = await exited
      return code ?? signal ?? 'nothing'
    },
  }
}

const number = expect.any(Number) as number
const notNegative = expect.toSatisfy((value: unknown) => typeof value === 'number' && value >= 0)
const positive = expect.toSatisfy((value: unknown) => typeof value === 'number' && value > 0)

/** The fields of a log line that the tests use. */
interface LoggedEvent {
  readonly host: string
  readonly name: string
  readonly detail: {
    readonly lines?: readonly string[]
    readonly at?: number
    readonly acknowledgedBy?: readonly string[]
    readonly startedAt?: number
    readonly dirtyPages?: number
  }
}
const parseEvent = (line: string): LoggedEvent => JSON.parse(line) as LoggedEvent

/** Returns the path of a temporary file that is removed when the test finishes. */
function temporaryFile(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'demo-e2e-file-'))
  onTestFinished(() => {
    rmSync(folder, { recursive: true })
  })
  return join(folder, name)
}

describe('mycelium drill memory -o json', () => {
  it('survives two kills, and reports them in one line', async () => {
    const log = temporaryFile('log')
    const args = ['--kills', '2', '--seconds', '1', '--memory', '128', '--working-set', '64']
    const run = demo(...args, '--seed', '3', '--log', log)
    const exitCode = await run.end()
    const said = run.progress.join('\n')
    expect(exitCode, said).toBe(0)
    const stdout = await run.stdout
    expect(stdout).toMatch(/^\{.*\}\n$/)
    const report = JSON.parse(stdout) as DemoReport
    const kill = {
      detectMs: notNegative,
      leaseMs: notNegative,
      loadMs: notNegative,
      firstOutputMs: notNegative,
      totalMs: positive,
      ticksLost: number,
    }
    expect(report).toEqual({
      schema: 'mycelium.drill.memory/1',
      ok: true,
      accel: expect.stringMatching(/^(kvm|tcg)$/) as string,
      tracker: expect.stringMatching(/^(async|sync|hash|shadow)$/) as string,
      guestMemoryBytes: 128 * 2 ** 20,
      intervalMs: 100,
      seed: 3,
      epochs: positive,
      epochsPerSecond: positive,
      pauseMsMedian: positive,
      pauseMsP99: positive,
      lagMsMedian: positive,
      dirtyPagesMedian: positive,
      bytesPerEpochMedian: positive,
      kills: [kill, kill],
      guestErrors: 0,
      ramMismatchPages: 0,
      secondCopies: 0,
      failures: [],
    })
    expect(said).toMatch(/^protected: node-2 holds the memory of node-1/m)
    expect(said).toMatch(/^kill 1 of 2: SIGKILL to node-1/m)
    expect(said).toMatch(/^kill 2 of 2: SIGKILL to node-2/m)
    expect(said).toMatch(/^ +\d+ ms {2}first output of the guest: counter \d+/m)
    expect(said).toMatch(/^protected: node-3 holds the memory of node-2/m)
    expect(said).toMatch(/^protected: node-4 holds the memory of node-3/m)
    for (const { detectMs, leaseMs, loadMs, firstOutputMs, totalMs } of report.kills) {
      // Each figure is rounded, so the sum may be slightly off.
      expect(Math.abs(detectMs + leaseMs + loadMs + firstOutputMs - totalMs)).toBeLessThanOrEqual(2)
    }
    const events = readFileSync(log, 'utf8').trimEnd().split('\n').map(parseEvent)
    const told = (host: string, name: string): readonly LoggedEvent[] =>
      events.filter((event) => event.host === host && event.name === name)
    const counters = (host: string): readonly number[] =>
      told(host, 'console')
        .flatMap(({ detail }) => detail.lines ?? [])
        .map((line) => parseGuestTick(line)?.tick)
        .filter((tick) => tick !== undefined)
    for (const [index, { ticksLost }] of report.kills.entries()) {
      const last = counters(`node-${index + 1}`).at(-1) ?? Number.NaN
      const [first = Number.NaN] = counters(`node-${index + 2}`)
      expect(ticksLost).toBe(last - first)
    }
    // The requested load is 2,000 pages per checkpoint, or five counter ticks if the guest keeps
    // up.
    const mine = told('node-1', 'epoch').map(({ detail }) => detail)
    const [from = 0, to = 0] = [mine.at(0)?.startedAt, mine.at(-1)?.startedAt]
    const between = told('node-1', 'console').filter(
      ({ detail: { at = 0, lines = [] } }) =>
        at > from && at <= to && lines.some((line) => parseGuestTick(line) !== undefined),
    )
    const pages = mine.slice(1).reduce((sum, { dirtyPages = 0 }) => sum + dirtyPages, 0)
    expect(between.length).toBeGreaterThan(20)
    expect((5 * pages) / between.length).toBeGreaterThan(1500)
    expect((5 * pages) / between.length).toBeLessThan(3000)
    // The report counts the acknowledged checkpoints of all hosts.
    const epochs = events.filter(({ name }) => name === 'epoch')
    expect(epochs.every(({ detail }) => (detail.acknowledgedBy ?? []).length > 0)).toBe(true)
    expect(report.epochs).toBe(epochs.length)
    expect(withEnvironment(run.folder)).toEqual([])
    expect(readdirSync(run.folder)).toEqual([])
  })

  it.skipIf(ONLY_LONG)(`survives a kill with four CPUs that all write${ONLY_LONG}`, async () => {
    const log = temporaryFile('log')
    const run = demo(...SMALL, '--memory', '128', '--cpus', '4', '--kills', '1', '--log', log)
    expect(await run.end(), run.progress.join('\n')).toBe(0)
    expect(JSON.parse(await run.stdout)).toMatchObject({
      kills: [{ totalMs: positive }],
      guestErrors: 0,
      ramMismatchPages: 0,
    })
    expect(readFileSync(log, 'utf8')).toContain('load: on 4 processors')
  })

  it.skipIf(ONLY_LONG)(`fails when the guest finds a corrupted page${ONLY_LONG}`, async () => {
    const run = demo(...SMALL, '--kills', '1', '--corrupt', '20')
    expect(await run.end()).toBe(1)
    const report = JSON.parse(await run.stdout) as { guestErrors: number; failures: string[] }
    expect(report).toMatchObject({ ok: false, ramMismatchPages: 0, kills: [{ totalMs: positive }] })
    expect(report.guestErrors).toBeGreaterThan(0)
    expect(report.failures).toEqual([`the guest found ${report.guestErrors} errors in its memory`])
    expect(run.progress.at(-1)).toBe(`FAILED: ${report.failures[0]}`)
  })

  it('uses the given tier, outlasts an unwritable log, and fails if the guest hangs', async () => {
    const options = ['--tier', 'shadow', '--log', '/dev/full', '--hang', '5']
    const run = demo(...SMALL, '--kills', '0', ...options)
    expect(await run.end(), run.progress.join('\n')).toBe(1)
    const failures = ['the guest hangs: its counter is stuck at 5']
    expect(JSON.parse(await run.stdout)).toMatchObject({ ok: false, tracker: 'shadow', failures })
    const complaints = run.progress.filter((line) => line.includes('/dev/full'))
    expect(complaints).toEqual([
      expect.stringMatching(/^the log \/dev\/full ends here, the demo goes on: ENOSPC/),
    ])
  })
})

it('--log refuses a pipe without a reader instead of blocking', () => {
  const folder = mkdtempSync(join(tmpdir(), 'demo-e2e-'))
  onTestFinished(() => {
    rmSync(folder, { recursive: true })
  })
  const pipe = join(folder, 'pipe')
  execFileSync('mkfifo', [pipe])
  const { status, stderr } = spawnSync(
    process.execPath,
    [BUNDLE, 'drill', 'memory', '--log', pipe],
    {
      encoding: 'utf8',
    },
  )
  expect({ status, stderr }).toEqual({
    status: 2,
    stderr: `mycelium: --log ${pipe} is a pipe; give a file\n`,
  })
})

describe('invalid options', () => {
  it.each([
    [['--memory', '63'], '--memory'],
    [['--memory', '96', '--working-set', '64'], '--working-set'],
    [['--interval', '9'], '--interval'],
    [['--interval', '60001'], '--interval'],
    [['--memory', '1.5'], '--memory'],
    [['--kills', '-1'], '--kills'],
    [['--corrupt', '0'], '--corrupt'],
    [['--tier', 'best'], '--tier'],
    [['surplus'], 'argument'],
  ])('%j: exit code 2 and one line', (args, word) => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [BUNDLE, 'drill', 'memory', '-o', 'json', ...args],
      { encoding: 'utf8' },
    )
    expect(status).toBe(2)
    expect(JSON.parse(stdout)).toMatchObject({ ok: false, error: { code: 'ERR_NODE_USAGE' } })
    expect(stderr).toMatch(new RegExp(`^mycelium: .*${word}.*\\n$`))
  })
})

it('an unsupported --tier is refused before anything starts', async () => {
  const { works, rejected } = await probeTiers({
    guests: { qemu: await probeQemu(), guest: await prepareGuestImage() },
  })
  expect(works).toContain('shadow')
  for (const { tier } of rejected) {
    const wrong = demo(...SMALL, '--kills', '0', '--tier', tier)
    expect(await wrong.end()).toBe(3)
    expect(JSON.parse(await wrong.stdout)).toMatchObject({ error: { code: 'ERR_NODE_NOT_READY' } })
    expect(wrong.progress).toEqual([
      expect.stringMatching(
        `^mycelium: --tier ${tier} does not work here \\(.+\\); these do: ${works.join(', ')}$`,
      ),
    ])
  }
})

// These tests need root, whose QEMU runs as `nobody`. Tracing the same user is less restricted.
describe.skipIf(process.getuid?.() !== 0)('without permission to trace QEMU [needs root]', () => {
  const without = (...names: readonly string[]): readonly string[] => {
    const list = names.map((name) => `-${name}`).join(',')
    return ['setpriv', `--bounding-set=${list}`, `--inh-caps=${list}`]
  }
  const told = ({ progress }: Run): readonly string[] =>
    progress.filter((line) => line.includes('dirty pages are found'))

  // In CI, tracking.node.spec.ts tracks a guest with this library.
  it.skipIf(ONLY_LONG)(`a preloaded library allows a failover${ONLY_LONG}`, async ({ skip }) => {
    const run = demoUnder(without('sys_ptrace'), [...SMALL, '--kills', '1'])
    expect(await run.end(), run.progress.join('\n')).toBe(0)
    const { tracker, ramMismatchPages } = JSON.parse(await run.stdout) as DemoReport
    expect(ramMismatchPages).toBe(0)
    skip(tracker !== 'async', `it cannot help on this kernel: ${told(run).join()}`)
    expect(told(run)).toEqual([])
  })

  it('or to read its page map: one line names the fallback tier and the reason', async () => {
    const lacking = ['sys_ptrace', 'perfmon', 'sys_admin']
    const run = demoUnder(without(...lacking), [...SMALL, '--kills', '0'])
    expect(await run.end(), run.progress.join('\n')).toBe(0)
    expect(JSON.parse(await run.stdout)).toMatchObject({ ok: true, tracker: 'log' })
    expect(told(run)).toEqual([
      expect.stringMatching(/^node-1: dirty pages are found by tier log, not by async, sync: .+/),
    ])
  })
})

describe('mycelium drill memory leaves nothing behind', () => {
  const stages: readonly (readonly [string, RegExp, (run: Run) => void, number | string])[] = [
    ['SIGHUP at its first word', /./, ({ child }) => child.kill('SIGHUP'), 129],
    ['SIGTERM while it boots', / boots a guest/, ({ child }) => child.kill('SIGTERM'), 143],
    ['SIGINT while it takes over', /^kill 1 of /, ({ child }) => child.kill('SIGINT'), 130],
    ['closed output while it boots', / boots a guest/, ({ child }) => child.stderr?.destroy(), 141],
    ['SIGKILL while it boots', / boots a guest/, ({ child }) => child.kill('SIGKILL'), 'SIGKILL'],
    ['SIGKILL while it takes over', /^kill 1 of /, ({ child }) => child.kill('SIGKILL'), 'SIGKILL'],
  ]

  const few = stages.filter(([name]) => /^SIGHUP|^SIGTERM|^SIGKILL while it boots/.test(name))

  it.each(shortOrLong(few, stages))('after %s', async (_, stage, strike, ending) => {
    const run = demo(...SMALL, '--kills', '1')
    await run.until(stage)
    const family = familyOf(run.child.pid)
    strike(run)
    // Include the processes that it has started in the meantime.
    const met = new Map([...family, ...withEnvironment(run.folder)].map((one) => [one.pid, one]))
    expect(await run.end()).toBe(ending)
    const said = await run.stdout
    if (ending === 'SIGKILL') expect(said).toBe('')
    else expect(JSON.parse(said)).toMatchObject({ ok: false, error: { code: 'ERR_NODE_ENDED' } })
    expect(await survivors([...met.values()])).toEqual([])
    expect(await survivors(withEnvironment(run.folder))).toEqual([])
    expect(await run.sharedMemoryLeft()).toEqual([])
    // A killed drill cannot remove its directory, which holds the lease log but no guest memory.
    const left = () => readdirSync(run.folder).filter((name) => name.startsWith('mycelium'))
    expect(left()).toHaveLength(ending === 'SIGKILL' ? 1 : 0)
    // The next drill removes it, even one that exits because QEMU is missing.
    const env = { ...process.env, TMPDIR: run.folder, PATH: '/nowhere' }
    const next = spawnSync(process.execPath, [BUNDLE, 'drill', 'memory'], { env })
    expect(next.status).toBe(3)
    expect(left()).toEqual([])
  })
})
