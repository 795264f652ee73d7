import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type HostRole, largestGuest, memoryNeeded } from '../../../src/core/memory/vm-memory.ts'

it.each<HostRole>(['active', 'backup'])('largestGuest is the exact limit: %s', async (role) => {
  await fc.assert(
    fc.property(fc.oneof(fc.nat(4_096), fc.nat(2 ** 22)), (free) => {
      const guest = largestGuest(free, role)
      expect(memoryNeeded(guest, role)).toBeLessThanOrEqual(free)
      expect(memoryNeeded(guest + 1, role)).toBeGreaterThan(free)
    }),
  )
})
