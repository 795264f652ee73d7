import type { KeyValue, Transaction } from '@mycelium/interface'
import { encodeLeaseEntry, LEASE_TTL_MS_MAX, type LeaseReply } from '@mycelium/lease/core'
import { expect, it } from 'vitest'
import { EPOCHS_PER_GENERATION } from '../../../src/constants.ts'
import { LeaderLeases } from '../../../src/core/server/leader-leases.ts'
import { A, B, heldBy, record, token, TTL_MS } from './leader-leases-kit.ts'

it.each([
  ['text', Buffer.from('rented')],
  ["another name's entry", encodeLeaseEntry(heldBy(B, { name: 'other' }))],
])('a lease overwritten with %s is granted after the longest TTL, above all epochs', (_, value) => {
  const item: KeyValue = { key: 'leases/n', value, createRevision: 1n, modRevision: 9n }
  const written: Transaction[] = []
  const replies: LeaseReply[] = []
  const leases = new LeaderLeases(
    {
      propose: (operation, settle) => {
        if (operation.type === 'transact') written.push(operation.transaction)
        settle(true)
      },
      confirm: (then) => then(),
      reply: (__, { reply }) => void replies.push(reply),
    },
    [item],
    { epochFloor: 0n, now: 0 },
  )
  const terms = { holder: A, token: token(2), ttlMs: TTL_MS, record: record(0), wait: true }
  leases.frame(A, { id: 1, request: { op: 'acquire', name: 'n', ...terms } }, 0)
  leases.tick(LEASE_TTL_MS_MAX - 1)
  expect(replies).toEqual([])
  leases.tick(LEASE_TTL_MS_MAX)
  expect(replies).toEqual([{ kind: 'granted', epoch: EPOCHS_PER_GENERATION / 2n + 10n }])
  expect(written).toMatchObject([{ compare: [], success: [{ key: 'leases/n' }] }])
})
