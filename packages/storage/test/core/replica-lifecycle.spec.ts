import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { Owner } from '../../src/core/owner.ts'

test('a stale replica that stays unreachable is still retried more than once per slowMs', () => {
  const [self, away] = ['self' as NodeId, 'away' as NodeId]
  const copy = { disk: 'disk', boot: 'boot', isLeaving: false }
  const copies = [
    { ...copy, node: self, state: 'in-sync' },
    { ...copy, node: away, state: 'stale' },
  ] as const
  const record = { uid: 'uid', sizeBytes: 1, continuity: 0, copiesMin: 1, copies }
  const sizes = { blockBytes: 1, chunkBytes: 1, regionBytes: 1, pieceBytes: 1, logBytesMax: 8 }
  const slowMs = 1_000
  const owner = new Owner({ ...sizes, self, epoch: 1n, record, slowMs }, 0)
  for (let now = 0, triedAt = 0; now < 20 * slowMs; now = owner.nextDeadline()) {
    for (const effect of owner.step({ type: 'tick' }, now)) {
      if (effect.type !== 'connect' || effect.node !== away) continue
      triedAt = now
      owner.step({ type: 'lost', session: effect.session }, now)
    }
    expect(now - triedAt).toBeLessThan(slowMs)
  }
})
