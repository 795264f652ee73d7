import { expect, test } from 'vitest'
import { describeVolume } from '../../src/component/describe.ts'
import { LaneFindings } from '../../src/component/health/lane-findings.ts'

/** Describes a volume with replicas on a and b, whose user reaches this node through a relay. */
function viewWith(relayed: string): ReturnType<typeof describeVolume> {
  const peers = ['b', 'c'].map((peer) => ({ peer, isRelayed: peer === relayed }))
  using lanes = new LaneFindings({ fabric: { peers } } as never, 0)
  const copies = ['a', 'b'].map((node) => ({ node, state: 'in-sync', presence: 'present' }))
  const record = { sizeBytes: 4_096, copiesMin: 1, copies }
  return describeVolume(
    { name: 'web', id: '0'.repeat(16), copies: 2, dataClass: 'standard' } as never,
    { record, isUsed: true, dataPath: 'native', indirect: lanes.indirectNodes } as never,
    { replicas: { checked: () => record } } as never,
  )
}

test('the data path is not native while a replica is behind a relay', () => {
  const { dataPath, copies } = viewWith('b')
  expect(dataPath).toBe('typescript: a replica has no direct connection')
  expect(copies.map(({ isIndirect }) => isIndirect)).toEqual([undefined, true])
  expect(viewWith('c').dataPath).toBe('native')
})
