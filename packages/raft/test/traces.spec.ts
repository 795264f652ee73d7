/** Replays the transcripts in `traces/` against the Raft core, and compares the output. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { RaftInit } from '../src/index.ts'
import { RaftScript, runTranscript } from '../src/testing.ts'

const folder = join(import.meta.dirname, 'traces')
/** `UPDATE_TRACES=1` rewrites the transcripts. Review them before you commit them. */
const mayUpdate = process.env['UPDATE_TRACES'] === '1'

/** The keyword for each setting in a transcript. The compiler reports missing settings. */
const SETTINGS = {
  electionTicks: 'election-ticks',
  heartbeatTicks: 'heartbeat-ticks',
  preVote: 'no-pre-vote',
  checkQuorum: 'no-check-quorum',
  reads: 'lease',
  forwardsProposals: 'no-forwarding',
  stepsDownOnRemoval: 'no-step-down',
  appendBytesMax: 'append-bytes',
  applyingBytesMax: 'applying-bytes',
  uncommittedBytesMax: 'uncommitted-bytes',
  inflightCountMax: 'inflight-count',
  inflightBytesMax: 'inflight-bytes',
  isAsync: 'async',
  leaderAppliesUnstable: 'applies-unstable',
} as const satisfies Readonly<
  Record<keyof Omit<RaftInit, 'storage' | 'appliedIndex' | 'membership'>, string>
>
const withoutValue = (word: string): string => word.split('=')[0] ?? ''

const files = readdirSync(folder).sort()

describe('transcripts', () => {
  it.each(files)('%s', (file) => {
    const path = join(folder, file)
    const transcript = readFileSync(path, 'utf8')
    const now = runTranscript(transcript)
    if (mayUpdate) writeFileSync(path, now)
    else expect(now).toBe(transcript)
  })

  it('together they use every command', () => {
    const all = files.map((file) => readFileSync(join(folder, file), 'utf8')).join('')
    const used = new Set([...all.matchAll(/^> (\S+)/gm)].map(([, name]) => name))
    expect([...used].sort()).toEqual(new RaftScript().commands)
  })

  it('together they use every setting', () => {
    const starts = files.flatMap((file) => {
      const text = readFileSync(join(folder, file), 'utf8')
      return [...text.matchAll(/^> (?:start|blank) (.*)$/gm)].map(([, words = '']) => words)
    })
    const used = new Set(starts.flatMap((words) => words.split(' ')).map(withoutValue))
    expect(Object.values(SETTINGS).filter((word) => !used.has(word))).toEqual([])
  })

  it('an unknown command is refused', () => {
    const script = new RaftScript()
    expect(() => script.run('jump a')).toThrow(RangeError)
    expect(() => script.run('tick q')).toThrow('id must name a node, got q')
    script.run('start a')
    expect(() => script.run('change a b')).toThrow('change must begin with +, = or -, got b')
  })
})
