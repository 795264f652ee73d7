/** Tests which names a full lease table evicts. */
import { expect, test } from 'vitest'
import { forgettableNames, LEASE_NAMES_MAX } from '../../src/core/eviction.ts'
import { a, acquireOf, Grantor, token, TTL_MS } from './lease-table-kit.ts'

const EMPTY = new Uint8Array()
const FULL = { kind: 'refused', why: 'full' }
let tokens = 0

function useOnce(grantor: Grantor, name: string, record = EMPTY) {
  const number = tokens++ % 256
  const reply = grantor.reply(acquireOf(a, number, { name, record }))
  if (reply?.kind !== 'granted') throw new Error(`${name}: ${JSON.stringify(reply)}`)
  const granted = grantor.disk.get(name)!
  grantor.ask({ op: 'release', name, epoch: reply.epoch, holder: a, token: token(number) })
  return granted
}

/** Returns a grantor with room for only `room` more names. */
function crowded(room: number): Grantor {
  const grantor = new Grantor()
  for (let at = room; at < LEASE_NAMES_MAX; at++) useOnce(grantor, `kept${at}`, Uint8Array.of(1))
  return grantor
}

test('does not evict a name that is watched, has a record or merely expired', () => {
  const grantor = crowded(2)
  useOnce(grantor, 'watched')
  const key = grantor.ask({ op: 'watch', name: 'watched' })
  grantor.ask(acquireOf(a, 1, { name: 'held', record: EMPTY }))
  grantor.elapse(2 * TTL_MS)
  expect(grantor.reply(acquireOf(a, 2))).toEqual(FULL)
  grantor.step({ type: 'cancel', key })
  expect(grantor.reply(acquireOf(a, 3))).toEqual({ kind: 'granted', epoch: 2n })
})

test('frees and evicts the lock of a holder that failed long ago, and repeats no epoch', () => {
  const grantor = crowded(1)
  grantor.ask(acquireOf(a, 1, { name: 'failed', record: EMPTY }))
  grantor.elapse(TTL_MS + 59_999)
  expect(grantor.reply(acquireOf(a, 2))).toEqual(FULL)
  grantor.elapse(1)
  useOnce(grantor, 'next')
  expect(grantor.disk.get('failed')).not.toHaveProperty('holder')
  expect(useOnce(grantor, 'failed').epoch).toBeGreaterThan(1n)
})

test('no epoch or version repeats after evictions or restarts of the grantor', () => {
  const grantor = crowded(3)
  const last = new Map<string, { epoch: bigint; version: bigint }>()
  for (let turn = 0; turn < 200; turn++) {
    const name = `name${turn ** 2 % 13}`
    const { epoch, version } = useOnce(grantor, name)
    expect(epoch).toBeGreaterThan(last.get(name)?.epoch ?? 0n)
    expect(version).toBeGreaterThan(last.get(name)?.version ?? 0n)
    last.set(name, grantor.disk.get(name)!)
    if (turn % 5 === 4) {
      const newestFirst = [...grantor.disk.values()].reverse()
      for (const gone of forgettableNames(newestFirst)) grantor.disk.delete(gone)
      expect(grantor.disk.size).toBe(LEASE_NAMES_MAX)
    }
    if (turn % 3 === 0) grantor.restart()
  }
})

test('no epoch repeats after a failed write of a name that only the store evicted', () => {
  const grantor = crowded(1)
  const name = 'first'
  const before = useOnce(grantor, name)
  useOnce(grantor, 'second')
  grantor.restart()
  expect(forgettableNames([...grantor.disk.values()])).toEqual([name])
  grantor.ask({ op: 'watch', name })
  grantor.step({ type: 'not-durable', names: [name], durable: [], doubt: false })
  expect(useOnce(grantor, name).epoch).toBeGreaterThan(before.epoch)
})
