import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { type PairReport, whyNotContained } from '@mycelium/drills/testing'
import { describe, it, vi } from 'vitest'
import { BUNDLE, NO_CACHE } from './bundle.ts'

const DRILL_MS_MAX = 400_000
const WITH_BUG = [
  '--conditions=@mycelium/source',
  `--import=${new URL('programs/known-bug.ts', import.meta.url).href}`,
  fileURLToPath(new URL('../src/bin.ts', import.meta.url)),
]

/** Types are stripped once. What runs of changed sources is no coverage. */
const OF_SOURCES = {
  NODE_COMPILE_CACHE: fileURLToPath(
    new URL('../../../node_modules/.cache/sources', import.meta.url),
  ),
  NODE_V8_COVERAGE: '',
}

async function drill(args: readonly string[], signal: AbortSignal, bug?: string) {
  const line = ['drill', 'state', '--two', '-o', 'json', '--slack', '3', ...args]
  const child = spawn(process.execPath, [...(bug === undefined ? [BUNDLE] : WITH_BUG), ...line], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...NO_CACHE, ...(bug && { ...OF_SOURCES, KNOWN_BUG: bug }) },
    signal,
  })
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ])
  if (stdout === '') throw new Error(stderr)
  return { ...(JSON.parse(stdout) as PairReport), exitCode: child.exitCode }
}

const why = whyNotContained()
const name = `two daemons and a place${why && ` (not tried: ${why})`}`

// Most of the time a drill waits. More than two would starve each other's start.
vi.setConfig({ maxConcurrency: 2 })

describe.skipIf(why !== '')(name, { timeout: DRILL_MS_MAX, concurrent: true }, () => {
  it('go on where status says so, and lose nothing', async ({ expect, signal }) => {
    const report = await drill(['--faults', '6'], signal)
    expect(report, report.problem).toMatchObject({ ok: true, lost: 0, exitCode: 0 })
    expect(report.faults).toHaveLength(6)
    expect(report.faults.find(({ place }) => place === 'full')).toMatchObject({
      writeAgainMs: null,
      status: expect.stringContaining('finds the place full') as string,
    })
  })

  it.for([
    ['a vote that another holds is taken after a time', 'well'],
    ['the vote is taken in the folder on which the NAS is not mounted', 'empty'],
    ['the bucket replaces records', 'well'],
  ] as const)('fail the drill if %s', async ([bug, place], { expect, signal }) => {
    const report = await drill(['--faults', '4', '--kinds', 'cut', '--place', place], signal, bug)
    expect(report.problem).toMatch(/acknowledges writes, and must not/)
    expect(report.exitCode).toBe(1)
  })
})
