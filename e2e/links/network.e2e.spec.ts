import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { NetworkReport } from '@mycelium/drills/testing'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BUNDLE, NO_CACHE } from '../../packages/node/test/bundle.ts'

/** The factor by which tests extend the promised deadlines, because they share their machine. */
const SLACK = 3

/** The timeout allows for a drill that misses each of its deadlines in turn. */
const DRILL_MS_MAX = 300_000

interface Ran {
  readonly code: number | null
  readonly report: NetworkReport & { readonly schema: string }
  readonly lines: number
  readonly progress: string
  /** The files left in its temporary directory. */
  readonly files: readonly string[]
}

async function drill(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Ran> {
  const folder = mkdtempSync(join(tmpdir(), 'drill-e2e-'))
  const line = [BUNDLE, 'drill', 'network', '-o', 'json', ...args]
  const child = spawn(process.execPath, line, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...NO_CACHE, ...env, TMPDIR: folder },
  })
  onTestFinished(() => {
    child.kill('SIGKILL')
    rmSync(folder, { recursive: true, force: true })
  })
  const [output, progress, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit') as Promise<[number | null]>,
  ])
  const lines = output.trimEnd().split('\n')
  const report = JSON.parse(lines.at(-1) ?? '') as Ran['report']
  return { code, report, lines: lines.length, progress, files: readdirSync(folder) }
}

function expectKept({ code, report, lines, progress, files }: Ran, nodes: number): void {
  const figure: unknown = expect.any(Number)
  expect(report, progress).toEqual({
    schema: 'mycelium.drill.network/1',
    ok: true,
    nodes,
    formationMs: figure,
    refused: expect.arrayContaining(['revoked', 'token-unknown', 'wrong-network']) as unknown,
    revokedDroppedMs: figure,
    healedMs: figure,
    rssBytesMedian: figure,
  })
  expect({ code, lines, files }).toEqual({ code: 0, lines: 1, files: [] })
}

describe('mycelium drill network', { timeout: DRILL_MS_MAX }, () => {
  it('passes on loopback addresses if unshare(1) is missing', async () => {
    const programs = mkdtempSync(join(tmpdir(), 'drill-path-'))
    onTestFinished(() => {
      rmSync(programs, { recursive: true })
    })
    symlinkSync(process.execPath, join(programs, 'node'))
    const nodes = shortOrLong(3, 5)
    const ran = await drill(['--nodes', `${nodes}`, '--slack', `${SLACK}`], { PATH: programs })
    expectKept(ran, nodes)
    expect(ran.progress).toMatch(/^\d nodes, on loopback addresses \(.+\)$/m)
  })

  it('a missed deadline gives exit code 1 and is named in the report', async () => {
    const { code, report, progress, files } = await drill(['--slack', '0.001', '--nodes', '3'])
    expect(report).toMatchObject({ ok: false, nodes: 3, formationMs: null, refused: [] })
    expect(report.problem).toMatch(/^the start of node-1 took more than \d+ s: /)
    expect({ code, files }).toEqual({ code: 1, files: [] })
    expect(progress).toMatch(/a network namespace of its own|on loopback addresses \(.+\)/)
  })

  // The other drills run in namespaces, and drill-end.e2e.spec.ts starts this one in them.
  if (!IS_LONG_FORM) return
  it('passes with 5 nodes, each in its own namespace if the machine allows it', async () => {
    expectKept(await drill(['--slack', `${SLACK}`]), 5)
  })
})
