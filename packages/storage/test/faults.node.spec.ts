/** The short form of `npm run storage-faults`. */
import { text } from 'node:stream/consumers'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, onTestFinished, test } from 'vitest'
import { type RigInit, startRig, whyNoRig, WORKLOADS } from './faults/container.ts'
import { kill } from './faults/tools.ts'

async function tried(init: Partial<RigInit>): Promise<string> {
  const rig = startRig({ faults: [], workloads: WORKLOADS, cutsMax: 0, dataPath: 'auto', ...init })
  onTestFinished(() => kill(rig))
  return await text(rig.stdout)
}

const why = whyNoRig()

describe.skipIf(why !== undefined)(
  `real faults${why ? ` (${why})` : ''}`,
  { timeout: 400_000 },
  () => {
    const workloads = shortOrLong<RigInit['workloads']>(['sqlite'], WORKLOADS)

    test(`nothing is lost under ${workloads.join(', ')}`, async () => {
      const more = [
        'snapshot-all-rebooted',
        'owner-flipped',
        'resync-all-rebooted',
        'snapshot-dropped',
      ]
      const faults = ['copies-rebooted-unflushed', ...shortOrLong([], more)]
      const lines = await tried({ faults, workloads, cutsMax: shortOrLong(1, 2) })
      expect(lines.match(/^ok /gm), lines).toHaveLength(faults.length + workloads.length)
    })

    // In CI, the other system tests run this path, without power cuts.
    test.skipIf(ONLY_LONG)(`the TypeScript data path loses nothing${ONLY_LONG}`, async () => {
      expect(await tried({ faults: ['snapshot-all-rebooted'], dataPath: 'typescript' })).toMatch(
        /^ok /,
      )
    })

    test('a replica that ignores flushes is detected', async () => {
      const lines = await tried({ workloads: ['fio'], cutsMax: 1_000, ignoresFlush: true })
      expect(lines).toMatch(/^FAILED power-cuts[^]*(?:bad pattern|verify failed)/m)
    })
  },
)
