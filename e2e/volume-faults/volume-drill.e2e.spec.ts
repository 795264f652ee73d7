import { whyNoLocalCeph } from '@mycelium/ceph/testing'
import { type VolumeReport, whyNotContained } from '@mycelium/drills/testing'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, it, vi } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const drill = (args: readonly string[], signal: AbortSignal, bug?: string) =>
  runDrill<VolumeReport>(['volume', '--ttl', '6000', ...args], signal, bug)

const why = whyNotContained()
const name = `the drill of a volume${why && ` (not tried: ${why})`}`

// Drills mostly wait, but more than two at once would starve each other during startup.
vi.setConfig({ maxConcurrency: 2 })

describe.skipIf(why !== '')(name, { timeout: DRILL_MS_MAX, concurrent: true }, () => {
  it.for([
    ['three nodes', ['owner-freeze', 'copy-wipe'], []],
    ['two nodes and a witness', ['turns'], ['--two']],
  ] as const)('loses nothing on %s', async ([, deaths, more], { expect, signal }) => {
    const report = await drill(
      ['--kills', `${deaths.length}`, '--deaths', deaths.join(), ...more],
      signal,
    )
    expect(report, report.problem).toMatchObject({ ok: true, missing: 0, errors: 0, exitCode: 0 })
    expect(report.kills.map(({ how }) => how)).toEqual(deaths)
    expect(report.flushes).toBeGreaterThan(0)
  })

  it('loses nothing on Ceph', async ({ expect, signal, skip }) => {
    const lack = whyNoLocalCeph()
    skip(lack !== undefined, lack)
    const kills = shortOrLong(
      ['--two', '--kills', '1', '--deaths', 'owner-freeze'],
      ['--kills', '6'],
    )
    const report = await drill(['--engine', 'ceph', ...kills], signal)
    expect(report, report.problem).toMatchObject({
      ok: true,
      engine: 'ceph',
      missing: 0,
      exitCode: 0,
    })
    expect(report.flushes).toBeGreaterThan(0)
  })

  // The simulation finds such bugs too, so only the long form shows that the drill does.
  if (!IS_LONG_FORM) return
  it('fails if a replica joins without the writes it missed', async ({ expect, signal }) => {
    const report = await drill(
      ['--kills', '1', '--deaths', 'copy-cut'],
      signal,
      'a copy joins as it is',
    )
    expect(report.problem).toMatch(/in-sync replicas differ/)
    expect(report.exitCode).toBe(1)
  })
})
