import { describe, expect, it } from 'vitest'
import { SNAPSHOT_PART_BYTES } from '../../../src/core/protocol/chunk-writer.ts'
import { PrimaryState } from '../../../src/core/state/primary-state.ts'
import { SporesWireError } from '../../../src/errors.ts'
import { ALL, bytes, Kit, put, remove, transact, NODE } from './state-kit.ts'

describe('a snapshot', () => {
  it('captures the state at the time it began, in parts of about 64 KiB', () => {
    const kit = new Kit()
    for (let at = 0; at < 3_000; at++) kit.do(transact(put(`key ${at}`, bytes(100, at))))
    const digest = kit.state.digest()
    const parts = kit.state.capture()[Symbol.iterator]()
    const taken: Uint8Array[] = []
    for (let turn = 0; ; turn++) {
      const part = parts.next()
      if (part.done === true) break
      taken.push(part.value)
      kit.do(transact(put(`key ${turn}`, bytes(9)), remove({ prefix: `key 2${turn}` })))
      kit.apply({ type: 'compact', revision: kit.state.revision })
    }
    const lengths = taken.slice(0, -1).map(({ length }) => length)
    expect(Math.min(...lengths)).toBeGreaterThanOrEqual(SNAPSHOT_PART_BYTES)
    expect(Math.max(...lengths)).toBeLessThan(SNAPSHOT_PART_BYTES + 1_000)
    const other = new PrimaryState()
    other.restore(Buffer.concat(taken))
    expect(other.digest()).toBe(digest)
    expect(other.digest()).not.toBe(kit.state.digest())
  })

  it('with no bytes restores the state before the first entry', () => {
    const kit = new Kit()
    kit.apply({ type: 'restored', generation: 3 })
    kit.grant()
    kit.do(transact(put('a')))
    kit.state.restore(new Uint8Array())
    expect(kit.state.digest()).toBe(new PrimaryState().digest())
    expect(kit.state.stats()).toEqual({
      items: 0,
      leases: 0,
      sessions: 0,
      versions: 0,
      historyBytes: 0,
    })
  })

  it('that is damaged changes nothing', () => {
    const kit = new Kit()
    const lease = kit.grant()
    kit.apply({ type: 'open-session', node: NODE })
    kit.do(transact(put('a', bytes(3), lease), put('b')))
    kit.do(transact(put('e')))
    kit.do(transact(put('a'), remove({ key: 'b' })))
    kit.do(transact(put('c', bytes(3), lease)))
    kit.apply({ type: 'compact', revision: 3n })
    const before = kit.state.digest()
    const whole = Buffer.concat([...kit.state.capture()])
    for (let end = 1; end < whole.length; end++) {
      expect(() => kit.state.restore(whole.subarray(0, end))).toThrow(SporesWireError)
    }
    expect(() => kit.state.restore(Buffer.concat([whole, bytes(1)]))).toThrow(SporesWireError)
    expect(kit.state.digest()).toBe(before)
    for (let at = 0; at < whole.length * 8; at++) {
      const changed = Uint8Array.from(whole)
      changed[at >> 3] = (changed[at >> 3] as number) ^ (1 << (at & 7))
      const other = new PrimaryState()
      try {
        other.restore(changed)
      } catch (error) {
        if (!(error instanceof SporesWireError)) throw error
        continue
      }
      for (const { key, modRevision } of other.range(ALL, { limit: Infinity }).items) {
        if (modRevision < other.compactRevision) continue
        expect(other.changedKeys(modRevision)).toContain(key)
      }
      // Whatever is accepted encodes to the same bytes, so nothing was misread.
      expect(Buffer.concat([...other.capture()])).toEqual(Buffer.from(changed))
    }
  })
})
