import { expect, it } from 'vitest'
import { ratesOf, scaleOf } from '../../web/core/rates.ts'

const slotMs = 300_000
const slot = (index: number, ms: number) => ({ at: index * slotMs, ms })
const rates = (at: number, ...slots: ReturnType<typeof slot>[]) =>
  ratesOf({ at: at * slotMs, slotMs, slots }, () => 600).map(([end, rate]) => [end / slotMs, rate])

it('divides by the measured time, and leaves gaps where nothing was measured', () => {
  expect(rates(3.5, slot(0, slotMs), slot(2, 60_000), slot(3, 100_000))).toEqual([
    [1, 2],
    [2, null],
    [3, 10],
    [3.5, 6],
  ])
})

it('ends with a gap only if a whole slot is missing', () => {
  expect(rates(1.01, slot(0, slotMs), slot(1, 3_000))).toEqual([[1, 2]])
  expect(rates(2.5, slot(0, slotMs)).at(-1)).toEqual([2, null])
  expect(rates(1)).toEqual([])
})

it('cuts off a rare peak, unless there is nothing else to see', () => {
  const scale = (usual: number, count: number): number =>
    scaleOf([900, null, ...Array<number>(count).fill(usual)].map((rate, at) => [at, rate]))
  expect([scale(10, 19), scale(10, 18), scale(0, 99), scaleOf([])]).toEqual([20, 900, 900, 1])
})
