/** Runs the shared state drill, and checks its history for linearizability. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type ClientCall, type PrimaryReport, unexplainedKey } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE, NO_CACHE } from '../../packages/node/test/bundle.ts'

/** The factor by which tests extend the promised deadlines, because they share their machine. */
const SLACK = 3
const DRILL_MS_MAX = 400_000

it(
  'loses nothing and is linearizable when voters are killed, frozen, partitioned and replaced',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drill-state-'))
    const history = join(folder, 'history.jsonl')
    const args = ['drill', 'state', '-o', 'json', '--history', history, '--slack', `${SLACK}`]
    const child = spawn(process.execPath, [BUNDLE, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...NO_CACHE, TMPDIR: folder },
    })
    onTestFinished(() => {
      child.kill('SIGKILL')
      rmSync(folder, { recursive: true })
    })
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      child.exitCode ?? once(child, 'exit'),
    ])
    const report = JSON.parse(stdout) as PrimaryReport
    expect(report, stderr).toMatchObject({ ok: true, lost: 0 })
    const cut = report.skipped === undefined ? ['leader cut off'] : []
    const faults = ['leader killed', 'leader frozen', ...cut, 'follower killed']
    expect(report.faults.map(({ what }) => what)).toEqual(faults)
    // The kernel of a paused daemon answers probes.
    expect(report.probeElections?.['leader frozen']).toBe(0)
    // On a saturated machine, stalled followers may reach their election timeout first.
    if (IS_LONG_FORM && cut.length > 0) {
      expect(report.probeElections?.['leader cut off']).toBeGreaterThan(0)
    }
    const calls = readFileSync(history, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as ClientCall)
    expect(calls.filter(({ output }) => output !== undefined).length).toBe(
      report.writes + report.reads,
    )
    expect(unexplainedKey(calls)).toBeUndefined()
    // As a control, the check must reject a response that no ordering explains.
    const last = calls.findLast(({ kind, output }) => kind === 'get' && typeof output === 'string')
    expect(last).toBeDefined()
    const wrong = calls.map((one) => (one === last ? { ...one, output: 'nobody wrote it' } : one))
    expect(unexplainedKey(wrong)).toBeDefined()
  },
  DRILL_MS_MAX,
)
