import type { KeyChange, KeyRange, NodeId, Transaction } from '@mycelium/interface'
import { KeyValueLeaseNotFoundError } from '@mycelium/interface'
import { KeyValueModel } from '@mycelium/interface/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Command, CommandResult, Operation } from '../../../src/core/protocol/model.ts'
import { PrimaryState, type PrimaryStateInit } from '../../../src/core/state/primary-state.ts'
import { encodeCommand } from '../../../src/wire.ts'
import { key, range, transactionOf } from '../../arbitrary.ts'
import { NODE } from './state-kit.ts'

const RUNS = 200
const ALL: KeyRange = { prefix: '' }

/** The ranges are small, so that comparisons succeed and puts find their leases. */
const revision = fc.bigInt(0n, 9n)
const leaseId = fc.bigInt(1n, 4n)
const transaction = transactionOf(revision, leaseId)

// ---- against the model of the contract

type ModelStep =
  | { readonly type: 'transact'; readonly transaction: Transaction }
  | { readonly type: 'grant' }
  | { readonly type: 'revoke'; readonly leaseId: bigint }
  | { readonly type: 'compact'; readonly back: bigint }

const modelStep: fc.Arbitrary<ModelStep> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ type: fc.constant('transact'), transaction }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('grant') }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('revoke'), leaseId }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('compact'), back: fc.bigInt(0n, 6n) }) },
)

/** A state and the model, which get the same changes and are compared. */
class Pair {
  readonly state: PrimaryState
  readonly #model = new KeyValueModel({ leasesMax: 3 })
  #index = 0

  constructor(init: PrimaryStateInit) {
    this.state = new PrimaryState({ ...init, leasesMax: 3 })
  }

  step(step: ModelStep): void {
    if (step.type === 'compact') {
      const to = this.state.revision - step.back
      if (to < 0n) return
      this.#apply({ type: 'compact', revision: to })
      this.#model.compact(to)
    } else {
      const operation: Operation = step.type === 'grant' ? { ...step, ttlMs: 1_000 } : step
      const result = this.#apply({ type: 'server', operation })
      expect(result).toEqual({ type: 'result', result: this.#expected(operation) })
    }
    // Automatic compaction is tested elsewhere.
    this.#model.compact(this.state.compactRevision)
    expect(this.#model.compactRevision).toBe(this.state.compactRevision)
    expect(this.#model.revision).toBe(this.state.revision)
  }

  #apply(command: Command): CommandResult {
    return this.state.apply({ index: ++this.#index, data: encodeCommand(command) })
  }

  #expected(operation: Operation): unknown {
    try {
      switch (operation.type) {
        case 'transact':
          return { type: 'transacted', ...this.#model.transact(operation.transaction) }
        case 'grant':
          return { type: 'granted', leaseId: this.#model.grant(operation.ttlMs, 0) }
        case 'revoke': {
          this.#model.keepAlive(operation.leaseId, 0)
          this.#model.revoke(operation.leaseId)
          return { type: 'revoked' }
        }
        case 'space':
          return { type: 'refused', why: { code: 'full' } }
        case 'increment':
        case 'timed-transact':
          return expect.unreachable('this property generates no such operation')
      }
    } catch (error) {
      if (error instanceof KeyValueLeaseNotFoundError) {
        return { type: 'refused', why: { code: 'lease-not-found', leaseId: error.leaseId } }
      }
      return { type: 'refused', why: { code: 'leases-full' } }
    }
  }

  check(keys: readonly string[], ranges: readonly KeyRange[], limit: number): void {
    const { revision: newest, compactRevision } = this.state
    for (const one of keys) expect(this.state.get(one)).toEqual(this.#model.get(one))
    for (let at = compactRevision; at <= newest; at++) {
      for (const one of [ALL, ...ranges]) {
        const options = { revision: at, limit }
        const { revision: ofPage, ...page } = this.#model.range(one, options)
        expect(ofPage).toBe(at)
        expect(this.state.range(one, options)).toEqual(page)
      }
    }
    for (const one of [ALL, ...ranges]) {
      const batches: { revision: bigint; changes: readonly KeyChange[] }[] = []
      for (let at = newest; at >= compactRevision; at--) {
        const changes = this.#model.changes(one, at)
        if (changes.length > 0) batches.unshift({ revision: at, changes })
        expect(this.state.changesFrom(one, at)).toEqual({ batches, next: newest + 1n })
      }
    }
    for (let at = compactRevision; at <= newest; at++) {
      expect(this.state.changedKeys(at)).toEqual(this.#model.changes(ALL, at).map((one) => one.key))
    }
  }
}

const limits = fc.record({
  revisionsMax: fc.constantFrom(1, 4, 1_000),
  bytesMax: fc.constantFrom(300, 1_000, 1_000_000),
})

it('satisfies the contract at current and past revisions, also after a restore', async () => {
  await fc.assert(
    fc.property(
      fc.array(modelStep, { maxLength: 25 }),
      fc.record({
        history: limits,
        keys: fc.array(key, { maxLength: 3 }),
        ranges: fc.array(range, { maxLength: 3 }),
        limit: fc.constantFrom(1, 2, 1_000),
        isRestored: fc.boolean(),
      }),
      (steps, { history, keys, ranges, limit, isRestored }) => {
        const pair = new Pair({ history })
        for (const step of steps) pair.step(step)
        if (isRestored) pair.state.restore(bytesOf(pair.state))
        pair.check(keys, ranges, limit)
      },
    ),
    { numRuns: RUNS },
  )
})

// ---- determinism across members

type Step =
  | { readonly type: 'open' }
  | {
      readonly type: 'client'
      readonly session: number
      readonly sequence: number
      readonly open: number
      readonly node: NodeId
      readonly operation: Operation
    }
  | { readonly type: 'server'; readonly operation: Operation }
  | { readonly type: 'compact'; readonly revision: bigint }
  | { readonly type: 'restored'; readonly generation: number }
  | { readonly type: 'garbage'; readonly data: Uint8Array }

const operation: fc.Arbitrary<Operation> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ type: fc.constant('transact'), transaction }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('grant'), ttlMs: fc.constant(5_000) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('revoke'), leaseId }) },
)

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant('open') }) },
  {
    weight: 16,
    arbitrary: fc.record({
      type: fc.constant('client'),
      session: fc.nat(9),
      sequence: fc.integer({ min: 1, max: 9 }),
      open: fc.nat(4),
      // Sometimes this is not the node that opened the session.
      node: fc.constantFrom(NODE, NODE, NODE, 'other' as NodeId),
      operation,
    }),
  },
  { weight: 8, arbitrary: fc.record({ type: fc.constant('server'), operation }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('compact'), revision }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('restored'), generation: fc.nat(3) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('garbage'), data: fc.uint8Array({ maxLength: 9 }) }),
  },
)

/** The limits are small enough that every kind of eviction happens sometimes. */
const init: PrimaryStateInit = {
  quotaBytes: 1_800,
  leasesMax: 3,
  history: { revisionsMax: 6, bytesMax: 700 },
  sessions: { sessionsMax: 3, resultsOfOneMax: 3, resultsMax: 6 },
}

/**
 * Encodes a step as a log entry. It uses leases and sessions that the state has issued, if there
 * are any.
 */
function dataOf(step: Step, sessions: readonly number[]): Uint8Array {
  switch (step.type) {
    case 'open':
      return encodeCommand({ type: 'open-session', node: NODE })
    case 'client': {
      const { node, open, sequence, operation: one } = step
      const session = sessions[step.session % Math.max(1, sessions.length)] ?? step.session
      const answeredBelow = Math.max(1, sequence - open)
      return encodeCommand({
        type: 'client',
        node,
        session,
        sequence,
        answeredBelow,
        operation: one,
      })
    }
    case 'garbage':
      return step.data
    case 'server':
    case 'compact':
    case 'restored':
      return encodeCommand(step)
  }
}

function bytesOf(state: PrimaryState): Uint8Array {
  return Buffer.concat([...state.capture()])
}

it('reaches the same state wherever it is captured and restored', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(step, fc.constantFrom('none', 'restore', 'later')), { maxLength: 40 }),
      (steps) => {
        const whole = new PrimaryState(init)
        let restored = new PrimaryState(init)
        /** A snapshot taken at some entry, and what was applied since. */
        let later: { parts: Iterable<Uint8Array>; digest: string; since: number } | undefined
        const entries: { index: number; data: Uint8Array }[] = []
        const sessions: number[] = []
        const check = (): void => {
          if (later === undefined) return
          const late = new PrimaryState(init)
          late.restore(Buffer.concat([...later.parts]))
          expect(late.digest()).toBe(later.digest)
          for (const entry of entries.slice(later.since)) late.apply(entry)
          expect(late.digest()).toBe(whole.digest())
        }
        for (const [one, how] of steps) {
          const entry = { index: entries.length + 1, data: dataOf(one, sessions) }
          const result = whole.apply(entry)
          expect(restored.apply(entry)).toEqual(result)
          entries.push(entry)
          if (result.type === 'session') sessions.push(result.session)
          if (how === 'restore') {
            const data = bytesOf(restored)
            restored = new PrimaryState(init)
            restored.restore(data)
          } else if (how === 'later') {
            check()
            later = { parts: whole.capture(), digest: whole.digest(), since: entries.length }
          }
        }
        check()
        expect(restored.digest()).toBe(whole.digest())
        expect(bytesOf(restored)).toEqual(bytesOf(whole))
        expect(restored.stats()).toEqual(whole.stats())
        expect(restored.stateBytes).toBe(whole.stateBytes)
        expect([...restored.leases()]).toEqual([...whole.leases()])
      },
    ),
    { numRuns: RUNS },
  )
})
