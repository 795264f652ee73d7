import { expect, it } from 'vitest'
import { costsToAccept } from '../../../src/component/cli/new-vm.ts'

it('asks about memory that other programs use, and about an emulation that nobody chose', () => {
  const plan = { crowded: ['other programs use it'], emulationCost: 'the guest would be emulated' }
  expect(costsToAccept(plan, { isModeChosen: true })).toEqual(plan.crowded)
  expect(costsToAccept(plan, { isModeChosen: false })[1]).toMatch(/emulated.*--survive disk/)
  expect(costsToAccept({}, { isModeChosen: false })).toEqual([])
})
