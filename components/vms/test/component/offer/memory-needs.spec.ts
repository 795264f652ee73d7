import { VMS_MAX } from '@mycelium/gateway'
import { expect, it } from 'vitest'
import { isShortIn, memoryDetails, needIn } from '../../../src/component/offer/memory-needs.ts'
import { DETAIL_CHARS_MAX } from '../../../src/constants.ts'

it('tells apart names that contain each other', () => {
  const details = memoryDetails(
    new Map([
      ['my-web', 288],
      ['web', 512],
    ]),
    false,
  )
  expect(['web', 'my-web', 'we'].map((name) => needIn(details, name))).toEqual([
    512,
    288,
    undefined,
  ])
  expect([details, memoryDetails(new Map(), true)].map(isShortIn)).toEqual([false, true])
})

it('fits the needs of all VMs into an offer', () => {
  const names = Array.from({ length: VMS_MAX }, (_, index) => `${index}`.padStart(63, 'a'))
  const { needs = [] } = memoryDetails(new Map(names.map((name) => [name, 1_048_576])), false)
  expect(needs.length).toBeLessThanOrEqual(64)
  expect(Math.max(...needs.map(({ length }) => length))).toBeLessThanOrEqual(DETAIL_CHARS_MAX)
})
