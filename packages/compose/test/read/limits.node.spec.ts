/** Tests that reading a project is bounded, and can be aborted. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { remarksOn } from '../../src/core/model/outline.ts'
import type { NamedPath } from '../../src/core/model/move-paths.ts'
import { collectFiles } from '../../src/read/collect-files.ts'
import { createContents } from '../../src/read/contents.ts'
import { listFiles } from '../../src/read/list-files.ts'
import { outlineYaml } from '../../src/read/outline-yaml.ts'
import { runConfig } from '../../src/read/run-config.ts'
import { Stage } from '../../src/read/stage.ts'
import { WaitNotice } from '../../src/wait-notice.ts'
import { ManualClock } from '../manual-clock.ts'

/** Stages a directory that has `site/a` and `site/b`, and names `site` twice. */
async function staged(signal?: AbortSignal): Promise<{ stage: Stage; named: NamedPath[] }> {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'limits-')))
  mkdirSync(join(path, 'site'))
  for (const name of ['a', 'b']) writeFileSync(join(path, 'site', name), '')
  const stage = await Stage.open(path, { path, ...(signal && { signal }) })
  onTestFinished(async () => {
    await stage.removeCopies()
    rmSync(path, { recursive: true })
  })
  const named = [1, 2].map((line) => ({
    path: 'site',
    remarks: remarksOn({ file: 'compose.yaml', line }, stage.findings),
  }))
  return { stage, named }
}

describe('the files of a project', () => {
  it('are refused once, at one past the limit', async () => {
    const { stage, named } = await staged()
    expect([...(await listFiles(stage, named, 3)).keys()]).toHaveLength(3)
    expect(stage.findings).toEqual([])
    await listFiles(stage, named, 2)
    expect(stage.findings).toMatchObject([
      { line: 1, message: expect.stringContaining('at most 2 files') },
    ])
  })

  it('are not listed after an abort, even if they are empty', async () => {
    const { stage, named } = await staged(AbortSignal.abort(new Error('ended')))
    await expect(listFiles(stage, named)).rejects.toThrow('ended')
  })

  it('are hashed with progress lines, until an abort', async () => {
    const end = new AbortController()
    const { stage, named } = await staged(end.signal)
    truncateSync(join(stage.folder, 'site/a'), 2 ** 39)
    const clock = new ManualClock()
    const contents = createContents(end.signal)
    const notice = new WaitNotice(clock, (line) => {
      if (line.startsWith('reading')) end.abort(new Error(line))
    })
    const collected = collectFiles({ stage, contents, notice, clock }, named)
    const ticks = setInterval(() => clock.skipToNextTimer(), 1)
    onTestFinished(() => clearInterval(ticks))
    await expect(collected).rejects.toThrow(/^reading the files: \d of 3 done, \d+ MB so far$/)
  })
})

describe('Compose is killed', () => {
  const limits = { timeoutMs: 100_000, memoryMebibytes: 10_000, outputBytes: 100 }
  const place = { cwd: '/', env: {}, signal: undefined }
  const stubborn = (code: string): string[] => ['/bin/sh', '-c', `trap '' TERM; ${code}`]
  const ENDLESS = stubborn('exec /bin/sleep 1000')

  it.each([
    ['0 MiB of memory', ENDLESS, { memoryMebibytes: 0 }],
    ['0.01 s', ENDLESS, { timeoutMs: 10 }],
    ['100 bytes of output', stubborn('while :; do echo a; done'), {}],
  ])('at %s', async (exceeded, command, limit) => {
    expect(await runConfig(command, place, { ...limits, ...limit })).toMatchObject({ exceeded })
  })

  it('or not started, if its variables are too large for the system', async () => {
    const env = { LONG: 'x'.repeat(4_000_000) }
    expect((await runConfig(ENDLESS, { ...place, env })).exceeded).toContain('variables')
  })

  it('by an abort', async () => {
    const end = new AbortController()
    const run = runConfig(ENDLESS, { ...place, signal: end.signal })
    end.abort(new Error('ended'))
    await expect(run).rejects.toThrow('ended')
  })
})

it('refuses a file that is nested too deeply', async () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth)
  expect(await outlineYaml(nested(65), 'a.yaml')).toHaveLength(65)
  await expect(outlineYaml(nested(66), 'a.yaml')).rejects.toThrow(/^a.yaml:1: .* on 64 levels/)
})

it('stops parsing a large file after an abort', async () => {
  const end = new AbortController()
  setImmediate(() => end.abort(new Error('ended')))
  await expect(outlineYaml('- a\n'.repeat(200_000), 'a.yaml', end.signal)).rejects.toThrow('ended')
})

it('refuses aliases that repeat a long text', async () => {
  const text = `a: &a ${'x'.repeat(500_000)}\nb: [${'*a,'.repeat(40)}]`
  await expect(outlineYaml(text, 'a.yaml')).rejects.toThrow(/^a.yaml:2: with its aliases it is too/)
})
