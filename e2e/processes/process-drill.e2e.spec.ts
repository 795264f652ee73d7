import { type ProcessDrillReport, whyNotContained } from '@mycelium/drills/testing'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { missingTools } from '@mycelium/test-support/system'
import { expect, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const why = missingTools(['wasm-opt'], 'binaryen') ?? whyNotContained()
/** The short form kills only the follower that is replaced, since each restart costs CPU time. */
const OPTIONS = shortOrLong(
  '--kills 0 --leader-kills 1 --deaths freeze --move',
  '--kills 2 --leader-kills 2',
)
const DEATHS = shortOrLong(
  ['leader freeze'],
  ['follower kill', 'follower freeze', 'leader kill', 'leader freeze'],
)

it.skipIf(why !== '')(
  `a process survives deaths, a replacement and a power cut${why && ` (not tried: ${why})`}`,
  { timeout: DRILL_MS_MAX },
  async ({ signal }) => {
    const args = ['process', ...OPTIONS.split(' '), '--seconds', '0.2']
    const report = await runDrill<ProcessDrillReport>(args, signal)
    expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    expect(report.kills.map(({ role, how }) => `${role} ${how}`)).toEqual(DEATHS)
    expect(report.replacement).not.toBeNull()
    expect(report.responses).toBeGreaterThan(DEATHS.length)
    expect(report.powerCut?.countAfter).toBeGreaterThan(report.responses)
  },
)
