import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { scheduleWeek } from '../../src/core/week-schedule.ts'
import { OPERATIONS, VICTIMS } from '../../src/drill/week/options.ts'

const stepsOf = (first: number, count: number) =>
  Array.from({ length: count }, (_, index) =>
    scheduleWeek(
      { seed: first + index, operations: OPERATIONS, victims: VICTIMS },
      createSeededRandom(1),
    ),
  ).flat()

it('gives the seeds 1 to 5 each operation twice, with different victims', () => {
  const steps = stepsOf(1, 5)
  for (const operation of OPERATIONS) {
    const victims = steps.filter((one) => one.operation === operation).map((one) => one.victim)
    expect(new Set(victims).size, operation).toBeGreaterThanOrEqual(2)
  }
})

it('gives any nine seeds in a row every operation with every victim', () => {
  for (const first of [1, 2, 7, 1_000_000_007]) {
    const pairs = stepsOf(first, 9).map(({ operation, victim }) => `${operation} ${victim}`)
    expect(new Set(pairs).size).toBe(OPERATIONS.length * VICTIMS.length)
  }
})
