import { expect, it } from 'vitest'
import { silentShareMessages, silentSharesIn } from '../../../src/core/shares/silent-shares.ts'

const problem = '192.0.2.5 does not answer on port 445'
const silent = silentSharesIn([
  'MemTotal: 1024 kB',
  `share:papers.r1 ${problem}`,
  `share:papers.r1.uid1000 ${problem}`,
])

it('names a silent share once, however often it is mounted', () => {
  expect(silentShareMessages(silent, [{}])).toEqual([`the share papers is unreachable: ${problem}`])
})

it('leaves out a share that a service waits for', () => {
  expect(silentShareMessages(silent, [{ waitsFor: { share: 'papers' } }])).toEqual([])
})
