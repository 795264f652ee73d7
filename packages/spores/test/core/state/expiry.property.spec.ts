import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { PrimaryState } from '../../../src/core/state/primary-state.ts'
import { bytes, Kit, put, remove, transact } from './state-kit.ts'

const key = fc.nat(40).map((number) => `k${number}`)
const ttlMs = fc.integer({ min: 1, max: 60 })
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constantFrom('timed', 'increment'), key, ttlMs }) },
  fc.record({ type: fc.constantFrom('put', 'delete', 'expire', 'restore'), key, ttlMs }),
)
const ZERO = bytes(1, '0'.charCodeAt(0))

it('deletes exactly the keys that are due, with a snapshot at any point', async () => {
  const property = fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
    const kit = new Kit({ history: { revisionsMax: 5, bytesMax: 1e6 } })
    kit.apply({ type: 'open-extensions' })
    const ends = new Map<string, number>()
    for (const [atMs, { type, key, ttlMs }] of steps.entries()) {
      if (type === 'timed') {
        const transaction = { compare: [], success: [put(key, ZERO)] }
        kit.ask({ type: 'timed-transact', transaction, ttlMs, atMs })
        ends.set(key, atMs + ttlMs)
      } else if (type === 'increment') {
        kit.ask({ type, key, by: 1, ttlMs, atMs })
        ends.set(key, ends.get(key) ?? atMs + ttlMs)
      } else if (type === 'put') {
        kit.ask(transact(put(key, ZERO)))
        ends.set(key, Infinity)
      } else if (type === 'delete') {
        kit.ask(transact(remove({ key })))
        ends.delete(key)
      } else if (type === 'expire') {
        kit.apply({ type, atMs })
        for (const [one, end] of ends) if (end <= atMs) ends.delete(one)
      } else kit.state.restore(Buffer.concat([...kit.state.capture()]))
      expect(kit.keys).toEqual([...ends.keys()].sort())
      expect(kit.state.nextExpiry ?? Infinity).toBe(Math.min(...ends.values()))
    }
    const copy = new PrimaryState()
    copy.restore(Buffer.concat([...kit.state.capture()]))
    expect(copy.digest()).toBe(kit.state.digest())
  })
  await fc.assert(property, { numRuns: 40 })
})
