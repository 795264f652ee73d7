import { expect, it } from 'vitest'
import { Fifo } from '../../../src/core/collections/fifo.ts'

it('returns items in insertion order while more are added', () => {
  const fifo = new Fifo<number>()
  expect(fifo.shift()).toBeUndefined()
  let [pushed, shifted] = [0, 0]
  for (let turn = 0; turn < 200; turn++) {
    for (let more = 0; more < 40; more++) fifo.push(pushed++)
    const many = turn % 7 === 0 ? pushed - shifted : 30
    for (let gone = 0; gone < many; gone++) expect(fifo.shift()).toBe(shifted++)
    expect(fifo.length).toBe(pushed - shifted)
    expect(fifo.at(0)).toBe(pushed === shifted ? undefined : shifted)
    expect(fifo.at(-1)).toBeUndefined()
    expect(fifo.at(fifo.length)).toBeUndefined()
    expect(fifo.at(fifo.length - 1)).toBe(pushed === shifted ? undefined : pushed - 1)
  }
  expect(fifo.toArray()).toEqual(Array.from({ length: fifo.length }, (_, at) => shifted + at))
})
