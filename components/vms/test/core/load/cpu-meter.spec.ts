import { expect, it } from 'vitest'
import { CpuMeter, READING_MS } from '../../../src/core/load/cpu-meter.ts'

/** Half of two cores is busy. Each guest uses a quarter of a core, and waits for a tenth. */
function meterOf(...identities: (string | undefined)[]): CpuMeter {
  const meter = new CpuMeter()
  for (const [index, identity] of identities.entries()) {
    const at = index * READING_MS
    const guests = identity
      ? [['db', { identity, usedMs: at / 4, waitedMs: at / 10 }] as const]
      : []
    meter.add({ at, allTicks: 2 * at, busyTicks: at, guests: new Map(guests) })
  }
  return meter
}

const DB = new Map([['db', 'a']])

it('reports nothing until it has watched for a minute', () => {
  const meter = meterOf(...'aaaa')
  expect([meter.ofMachine(2, DB), meter.ofGuest('db', 'a')]).toEqual([{}, undefined])
  expect([4 * READING_MS - 1, 4 * READING_MS].map((now) => meter.isDue(now))).toEqual([false, true])
})

it('adds the waits of guests to what was used', () => {
  const meter = meterOf(...'bbaaaaa')
  expect(meter.ofMachine(2, DB)).toEqual({ usedMilliCores: 1_000, wantedMilliCores: 1_100 })
  expect(meter.ofGuest('db', 'a')).toBe(350)
})

it.each([
  ['has changed its role', [...'baaaa'], DB],
  ['has changed it since the last reading', [...'bbbbb'], DB],
  ['has come', [undefined, ...'aaaa'], DB],
  ['has gone since the last reading', [...'aaaaa'], new Map<string, string>()],
])('does not say what is wanted after a guest %s', (_, identities, now) => {
  expect(meterOf(...identities).ofMachine(2, now)).toEqual({ usedMilliCores: 1_000 })
})
