import { expect, test } from 'vitest'
import { Backlog } from '../../../src/core/owner/backlog.ts'

test('writes add to the recorded backlog, capped per region and by the volume size', () => {
  const backlog = new Backlog({ since: 7, bytes: 5 }, 100)
  for (let count = 0; count < 50; count++) backlog.add({ offset: 10, length: 10 })
  backlog.add({ offset: 190, length: 20 })
  backlog.publish()
  expect([backlog.report(1_000), backlog.report(50).bytes]).toEqual([{ since: 7, bytes: 125 }, 50])
})

test('a growing backlog rarely changes the record, and underreports by at most a quarter', () => {
  const backlog = new Backlog({ since: 0, bytes: 0 }, 100)
  const reported = new Set<number>()
  for (let offset = 0; offset < 100_000; offset++) {
    backlog.add({ offset, length: 1 })
    reported.add(backlog.report(Infinity).bytes)
  }
  expect(reported.size).toBeLessThan(60)
  expect(Math.max(...reported)).toBeGreaterThan(80_000)
})
