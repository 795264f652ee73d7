/**
 * Interrupts the real steps of a scheduled update: before and after each write to the shared state,
 * at each run of Compose, and around the rollback of the disk.
 */
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import { useSharedState } from '../projects-kit.ts'
import { ROLLS_BACK, UpdatesKit } from './updates-kit.ts'

useSharedState()

/** The short form tries only every 17th point. An odd number hits both sides of writes. */
const STRIDE = shortOrLong(17, 1)
const OLD = 'web:1#0 running healthy rows'

const SCENARIOS = [
  ['good', {}, 'web:1#1 running healthy rows', /was updated to/],
  ['bad', ROLLS_BACK, OLD, /runs its former version again, with all data/],
  ['migrates', {}, 'web:1#0 running unhealthy migrated', /former version is back, but fails too/],
  ['migrates', ROLLS_BACK, OLD, /was dropped. It runs its former version again/],
] as const

/** Makes power fail at one point, and returns a function that says whether it has. */
function failAt(kit: UpdatesKit, point: number): () => boolean {
  const { engine, vmDisks } = kit
  const { onCompose } = engine
  let count = 0
  const mayFail = async (): Promise<void> => {
    if (count++ !== point) return
    await kit.loseLock()
    engine.disconnect()
    throw Object.assign(new Error('power has failed'), { code: 'ERR_KV_OUTCOME_UNKNOWN' })
  }
  kit.onWrite = vmDisks.onRollBack = mayFail
  engine.onCompose = async (words) => {
    await mayFail()
    return await onCompose(words)
  }
  return () => count > point
}

it.for(SCENARIOS)(
  'ends as its one event says if the image is %s, with %j',
  { timeout: 1_800_000 },
  async ([how, web, running, said]) => {
    for (let point = 0; ; point += STRIDE) {
      const kit = await UpdatesKit.open(web)
      kit.publish(1, how)
      let hasFailed = (): boolean => false
      const events = await kit.window('images', () => (hasFailed = failAt(kit, point)))
      const { pending, stage, updates } = await kit.record()
      const rollbacks = kit.vmDisks.snapshots.filter(({ reason }) => reason === 'rollback')
      expect(
        [kit.running, events, pending, stage, rollbacks.length <= 1],
        `point ${point}: ${JSON.stringify(updates)}`,
      ).toEqual([running, [expect.stringMatching(said)], undefined, 'deployed', true])
      if (!hasFailed()) return expect(point).toBeGreaterThan(20)
      await kit.close()
    }
  },
)
