/** Runs the first example of the README as real processes, and kills them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it, onTestFinished, vi } from 'vitest'

const PACKAGE = dirname(import.meta.dirname)
const PATIENCE = { timeout: 120_000 }

interface Run {
  readonly child: ChildProcess
  readonly closed: Promise<unknown[]>
  /** The numbers that it has printed. */
  readonly counts: number[]
}

/** Creates a project with one of the examples, and returns a function that starts it. */
async function createProject(index = 0): Promise<(addresses: readonly string[]) => Run> {
  const cwd = await mkdtemp(join(tmpdir(), 'readme-'))
  onTestFinished(() => rm(cwd, { recursive: true }))
  const readme = await readFile(join(PACKAGE, 'README.md'), 'utf8')
  const [, code = ''] = [...readme.matchAll(/^```ts \S+\n(.*?)^```$/gms)][index] ?? []
  if (index === 0) expect(code.trimEnd().split('\n').length).toBeLessThanOrEqual(15)
  await writeFile(join(cwd, 'program.mts'), code)
  await mkdir(join(cwd, 'node_modules'))
  await symlink(dirname(PACKAGE), join(cwd, 'node_modules/@mycelium'))
  const env = { ...process.env, SECRET: randomUUID() }
  return (addresses) => {
    const args = ['--conditions=@mycelium/source', 'program.mts', ...addresses]
    const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
    const run: Run = { child, closed: once(child, 'close'), counts: [] }
    onTestFinished(() => kill(run))
    createInterface(child.stdout).on('line', (line) => {
      if (/^\d+$/.test(line)) run.counts.push(Number(line))
    })
    return run
  }
}

async function kill({ child, closed }: Run): Promise<void> {
  child.kill('SIGKILL')
  await closed
}

async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
}

it('the first example, alone, starts again after a kill', { timeout: 240_000 }, async () => {
  const [start, addresses] = [await createProject(), await freeAddresses(1)]
  const first = start(addresses)
  await once(first.child.stdout!, 'data')
  await kill(first)
  const second = start(addresses)
  expect(await second.closed).toEqual([0, null])
  expect(second.counts).toEqual([1])
})

it('the second example keeps a growing JSON text', async () => {
  const run = (await createProject(1))(await freeAddresses(1))
  expect(await run.closed).toEqual([0, null])
  expect(run.counts).toEqual([2])
})

it('three of the first count on through kills of the primary', { timeout: 480_000 }, async () => {
  const [start, addresses] = [await createProject(), await freeAddresses(3)]
  const startAt = (at: number): Run => start([...addresses.slice(at), ...addresses.slice(0, at)])
  const runs = addresses.map((_, at) => startAt(at))
  let highest = 0
  for (let kills = 0; kills < 3; kills++) {
    const isCounting = ({ counts }: Run): boolean => counts.length > 10
    const primary = await vi.waitUntil(() => runs.find(isCounting), PATIENCE)
    await kill(primary)
    expect(primary.counts[0]).toBeGreaterThan(highest)
    highest = primary.counts.at(-1) ?? Infinity
    const at = runs.indexOf(primary)
    runs[at] = startAt(at)
  }
})

it(
  'a primary that was stopped answers nothing new, and rejoins',
  { timeout: 480_000 },
  async () => {
    const [start, addresses] = [await createProject(), await freeAddresses(3)]
    const runs = addresses.map((_, at) =>
      start([...addresses.slice(at), ...addresses.slice(0, at)]),
    )
    const counting = (among: readonly Run[]): Promise<Run> =>
      vi.waitUntil(() => among.find(({ counts }) => counts.length > 10), PATIENCE)
    const paused = await counting(runs)
    paused.child.kill('SIGSTOP')
    const successor = await counting(runs.filter((run) => run !== paused))
    paused.child.kill('SIGCONT')
    // The remaining two can only count together.
    await kill(successor)
    const highest = successor.counts.at(-1) ?? Infinity
    const hasGoneOn = ({ counts }: Run): boolean => (counts.at(-1) ?? 0) > highest
    await vi.waitUntil(() => runs.some(hasGoneOn), PATIENCE)
    const all = runs.flatMap(({ counts }) => counts)
    expect(new Set(all).size).toBe(all.length)
  },
)
