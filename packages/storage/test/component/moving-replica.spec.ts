/** What a volume says while its replica moves from b to c. */
import { expect, test } from 'vitest'
import { describeVolume } from '../../src/component/describe.ts'
import { volumeDuties } from '../../src/component/placement/drain.ts'

function viewOf(states: Readonly<Record<string, string>>): ReturnType<typeof describeVolume> {
  const copies = Object.entries(states).map(([node, state]) => ({
    ...{ node, state, isLeaving: node === 'b', presence: 'present' },
  }))
  const record = { sizeBytes: 4_096, copiesMin: 1, copies }
  return describeVolume(
    { name: 'web', id: '0'.repeat(16), copies: 2, dataClass: 'standard' } as never,
    { record, isUsed: false, copied: { c: 42 } } as never,
    { replicas: { checked: () => record } } as never,
  )
}

const [COPYING, VERIFYING] = ['joining', 'in-sync'].map((c) =>
  viewOf({ a: 'in-sync', b: 'in-sync', c }),
)

test('the progress shows only while the replica is joining', () => {
  expect(COPYING?.message).toBe('2 of 3 replicas in sync: a replica is catching up (42 % copied)')
  expect(COPYING?.copies.map(({ percent }) => percent)).toEqual([undefined, undefined, 42])
  expect(VERIFYING?.copies.filter((copy) => 'percent' in copy)).toEqual([])
})

test.each([
  ['waits for the scrub that may need its replica', VERIFYING!, []],
  [
    'does not wait for a replica that can repair nothing',
    viewOf({ a: 'in-sync', b: 'stale', c: 'in-sync' }),
    ['a', 'c'],
  ],
])('a drain for good %s', async (_, view, holders) => {
  const members = { serving: [], describe: () => [], measure: async () => [], trust: {} }
  const departure = { node: 'b', state: 'for-good' }
  const { signal } = new AbortController()
  const duties = await volumeDuties(members as never, [view], departure as never, signal)
  const duty = { holders, candidates: ['a', 'c'] }
  expect(duties).toMatchObject([duty, duty])
})
