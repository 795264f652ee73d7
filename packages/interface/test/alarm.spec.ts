import { expect, it } from 'vitest'
import { Alarm } from '../src/alarm.ts'

it('an alarm has at most one timer, and none after its disposal', () => {
  const timers = new Map<number, () => void>()
  const schedule = (at: number, callback: () => void): (() => void) => {
    timers.set(at, callback)
    return () => timers.delete(at)
  }
  const rung: number[] = []
  const alarm: Alarm = new Alarm(() => rung.push(alarm.at), { schedule })
  const after = (_: void): number[] => [...timers.keys()]
  expect(after(alarm.set(20))).toEqual([20])
  expect(after(alarm.advance(30))).toEqual([20])
  expect(after(alarm.advance(10))).toEqual([10])
  expect(after(alarm.set(undefined))).toEqual([])
  expect(after(alarm.set(40))).toEqual([40])
  timers.get(40)?.()
  expect(rung).toEqual([Infinity])
  expect(after(alarm.advance(50))).toEqual([50])
  expect(after(alarm[Symbol.dispose]())).toEqual([])
  expect(after(alarm.set(60))).toEqual([])
})
