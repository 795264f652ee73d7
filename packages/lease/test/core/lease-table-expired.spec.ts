/** Tests how the lease table reports expired leases. */
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { a, acquireOf, b, Grantor, TTL_MS } from './lease-table-kit.ts'

test('an expired lease reads as free, and can be acquired with the version read', () => {
  const grantor = new Grantor()
  grantor.ask(acquireOf(a, 1))
  const free = { name: 'x', epoch: 1n, version: 1n, record: new Uint8Array([1]) }
  const read = { op: 'read', name: 'x' } as const
  grantor.elapse(TTL_MS - 1)
  assert.deepEqual(grantor.reply(read), { kind: 'view', view: { ...free, holder: a } })
  grantor.elapse(1)
  assert.deepEqual(grantor.reply(read), { kind: 'view', view: free })
  const { version: expectVersion } = free
  const acquired = grantor.reply(acquireOf(b, 2, { expectVersion }))
  assert.deepEqual(acquired, { kind: 'granted', epoch: 2n })
})
