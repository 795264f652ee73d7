/** Generators of the shared state's values, for property tests. */
import type { Compare, KeyRange, KeyValue, Mutation, Transaction } from '@mycelium/interface'
import * as fc from 'fast-check'
import type {
  ChangeBatch,
  Command,
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryRequest,
} from '../src/index.ts'

/**
 * Key text uses few characters, so that keys collide. They lie on both sides of each boundary of
 * encoded length and sort order.
 */
export const keyText: fc.Arbitrary<string> = fc.string({
  unit: fc.constantFrom(
    '\0',
    'a',
    'b',
    '/',
    '\u00e9',
    '\ud7ff',
    '\ue000',
    '\uffff',
    '💡',
    '\u{10ffff}',
  ),
  maxLength: 3,
})
/** A key is usually one of a few, so that operations collide. */
export const key: fc.Arbitrary<string> = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom('a', 'ab', 'b', '\uffff', '💡') },
  { weight: 1, arbitrary: keyText.filter((text) => text !== '') },
)
const value: fc.Arbitrary<Uint8Array> = fc.uint8Array({ maxLength: 12 })
const uint64 = fc.bigInt(0n, 2n ** 64n - 1n)
const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 9 })
const node = name as fc.Arbitrary<never>
const number = fc.oneof(fc.nat(300), fc.maxSafeNat())

export const range: fc.Arbitrary<KeyRange> = fc.oneof(
  fc.record({ key }),
  fc.record({ prefix: keyText }),
  fc.record({ start: keyText, end: keyText }),
)

/** Any `leaseId` or `modRevision` that a client could send. */
const anyId = fc.oneof(fc.bigInt(0n, 9n), uint64)

const compareOf = (modRevision: fc.Arbitrary<bigint>): fc.Arbitrary<Compare> => {
  return fc.oneof(fc.record({ key, modRevision }), fc.record({ key, value }))
}

const mutationOf = (leaseId: fc.Arbitrary<bigint>): fc.Arbitrary<Mutation> => {
  return fc.oneof(
    { weight: 3, arbitrary: fc.record({ type: fc.constant('put'), key, value }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('put'), key, value, leaseId }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('delete'), range }) },
  )
}

export const transactionOf = (
  modRevision: fc.Arbitrary<bigint>,
  leaseId: fc.Arbitrary<bigint>,
): fc.Arbitrary<Transaction> => {
  const mutations = fc.array(mutationOf(leaseId), { maxLength: 4 })
  return fc.record(
    {
      compare: fc.array(compareOf(modRevision), { maxLength: 2 }),
      success: mutations,
      failure: mutations,
    },
    { requiredKeys: ['compare', 'success'] },
  )
}

const keyTtl = fc.integer({ min: 1, max: 3_650 * 86_400_000 })
const operation: fc.Arbitrary<Operation> = fc.oneof(
  fc.record({ type: fc.constant('transact'), transaction: transactionOf(anyId, anyId) }),
  fc.record({ type: fc.constant('grant'), ttlMs: fc.integer({ min: 1_000, max: 86_400_000 }) }),
  fc.record({ type: fc.constant('revoke'), leaseId: uint64 }),
  fc.record({
    type: fc.constant('timed-transact'),
    transaction: transactionOf(anyId, anyId),
    ttlMs: keyTtl,
    atMs: number,
  }),
  fc.record(
    { type: fc.constant('increment'), key, by: fc.maxSafeInteger(), ttlMs: keyTtl, atMs: number },
    { requiredKeys: ['type', 'key', 'by', 'atMs'] },
  ),
)

const execution = {
  session: number,
  sequence: fc.integer({ min: 1, max: 2 ** 40 }),
  open: fc.nat(5),
  operation,
}
function executionOf<Type extends 'client' | 'execute'>(
  type: Type,
): fc.Arbitrary<Extract<Command | PrimaryRequest, { type: Type }>> {
  const fields = type === 'client' ? { ...execution, node } : execution
  return fc.record(fields).map(({ open, sequence, ...rest }) => {
    const answeredBelow = Math.max(1, sequence - open)
    return { type, ...rest, sequence, answeredBelow } as never
  })
}

export const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ type: fc.constant('open-session'), node }),
  executionOf('client'),
  fc.record({ type: fc.constant('server'), operation }),
  fc.record({ type: fc.constant('open-extensions') }),
  fc.record({ type: fc.constant('set-quota'), quotaBytes: fc.nat(2 ** 30) }),
  fc.record({ type: fc.constant('expire'), atMs: number }),
  fc.record({ type: fc.constant('compact'), revision: uint64 }),
  fc.record({ type: fc.constant('restored'), generation: fc.nat(2 ** 31 - 1) }),
)

export const request: fc.Arbitrary<PrimaryRequest> = fc.oneof(
  fc.record({ type: fc.constant('open-session') }),
  executionOf('execute'),
  fc.record(
    {
      type: fc.constant('range'),
      range,
      revision: uint64,
      limit: fc.integer({ min: 1, max: 10_000 }),
      isLinearizable: fc.boolean(),
    },
    { requiredKeys: ['type', 'range', 'limit', 'isLinearizable'] },
  ),
  fc.record({ type: fc.constant('extensions'), isWanted: fc.boolean() }),
  fc.record({ type: fc.constant('keep-alive'), leaseId: uint64 }),
  fc.record({ type: fc.constant('poll'), range, from: uint64, waitMs: fc.nat(60_000) }),
  fc.record({ type: fc.constant('members') }),
  fc.record({
    type: fc.constant('attach'),
    candidate: fc.record({ raftId: name, maySteer: fc.boolean(), uptimeMs: number }),
  }),
  fc.record({
    type: fc.constant('change-members'),
    change: fc.record({ type: fc.constantFrom('add', 'promote', 'demote', 'remove'), node }),
  }),
)

const result: fc.Arbitrary<OperationResult> = fc.oneof(
  fc.record({ type: fc.constant('transacted'), succeeded: fc.boolean(), revision: uint64 }),
  fc.record({ type: fc.constant('granted'), leaseId: uint64 }),
  fc.record({ type: fc.constant('revoked') }),
  fc.record({ type: fc.constant('incremented'), value: fc.maxSafeInteger(), revision: uint64 }),
  fc.record({
    type: fc.constant('refused'),
    why: fc.oneof(
      fc.record({
        code: fc.constantFrom('lease-not-found', 'lease-of-another'),
        leaseId: uint64,
      }),
      fc.record({ code: fc.constantFrom('full', 'too-large', 'leases-full', 'session-lost') }),
      fc.record({ code: fc.constantFrom('not-integer', 'overflow') }),
    ),
  }),
)

const revisions = fc.tuple(fc.bigInt(1n, 2n ** 60n), fc.nat(2 ** 31)).map(([create, later]) => {
  return { createRevision: create, modRevision: create + BigInt(later) }
})
const item: fc.Arbitrary<KeyValue> = fc
  .tuple(fc.record({ key, value }), revisions)
  .map(([rest, both]) => ({ ...rest, ...both }))

const batch: fc.Arbitrary<ChangeBatch> = fc
  .tuple(revisions, fc.array(fc.record({ key, value, isPut: fc.boolean() }), { maxLength: 3 }))
  .map(([both, list]) => {
    const changes = list.map(({ key: one, value: bytes, isPut }) =>
      isPut ? { key: one, current: { key: one, value: bytes, ...both } } : { key: one },
    )
    return { revision: both.modRevision, changes }
  })

const view = fc.record(
  {
    group: name,
    term: number,
    leader: node,
    members: fc.array(
      fc.record(
        {
          raftId: name,
          node,
          role: fc.constantFrom('leader', 'voter', 'learner'),
          isActive: fc.boolean(),
          lag: number,
        },
        { requiredKeys: ['raftId', 'node', 'role'] },
      ),
      { maxLength: 3 },
    ),
    votersWanted: fc.nat(7),
    revision: uint64,
    compactRevision: uint64,
    stateBytes: number,
    quotaBytes: number,
  },
  {
    requiredKeys: [
      'group',
      'term',
      'members',
      'votersWanted',
      'revision',
      'compactRevision',
      'stateBytes',
      'quotaBytes',
    ],
  },
)

const failure = fc.oneof(
  fc.record({ code: fc.constant('not-leader'), leader: node }, { requiredKeys: ['code'] }),
  fc.record({ code: fc.constantFrom('unknown', 'busy') }),
  fc.record({ code: fc.constant('compacted'), compactRevision: uint64 }),
  fc.record({ code: fc.constant('future-revision'), revision: uint64 }),
  fc.record({ code: fc.constant('lease-not-found'), leaseId: uint64 }),
  fc.record({
    code: fc.constantFrom('denied', 'refused'),
    reason: fc.string({ unit: 'grapheme' }),
  }),
)

export const answer: fc.Arbitrary<PrimaryAnswer> = fc.oneof(
  fc.record({ type: fc.constant('session'), session: number }),
  fc.record({ type: fc.constant('result'), result }),
  fc.record({
    type: fc.constant('range'),
    items: fc.array(item, { maxLength: 3 }),
    more: fc.boolean(),
    revision: uint64,
  }),
  fc.record({
    type: fc.constant('changes'),
    batches: fc.array(batch, { maxLength: 3 }),
    next: uint64,
  }),
  fc.record({ type: fc.constant('members'), view }),
  fc.record({ type: fc.constant('attached'), group: name }),
  fc.record({ type: fc.constantFrom('alive', 'done') }),
  fc.record({ type: fc.constant('failed'), why: failure }),
)
