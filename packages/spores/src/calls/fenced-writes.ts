/** Writes to the shared state that take effect only while a lock has had no later holder. */
import type {
  AbortOptions,
  Compare,
  KeyValueState,
  Mutation,
  Revision,
  Transaction,
  TransactionResult,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { LeaseLostError } from '@mycelium/lease'
import { decodeLeaseEntry } from '@mycelium/lease/core'
import { checkTransaction } from '../client/check-arguments.ts'
import { LEASES_PREFIX } from '../constants.ts'
import type { HeldLock, LockOptions } from './lock.ts'
import { PUT_OPTIONS, putOf, type PutOptions, type SimpleCalls } from './simple-calls.ts'

/**
 * Each write is one transaction with a comparison of the lock, so it also holds for a process that
 * was paused. It rejects with `ERR_LEASE_LOST` if the lock was released or has another holder.
 */
export interface FencedWrites {
  put(key: string, value: string | Uint8Array, options?: PutOptions): Promise<Revision>
  delete(key: string, options?: AbortOptions): Promise<void>
  /** Like `state.transact`, but with at most 127 comparisons and without a `failure` branch. */
  transact(
    transaction: Omit<Transaction, 'failure'>,
    options?: AbortOptions,
  ): Promise<TransactionResult>
}

/** A lock of the shared state, which can fence the state's own writes. */
export interface FencedLock extends HeldLock {
  readonly fenced: FencedWrites
}

export type FencedWork<T> = (lock: FencedLock) => T | PromiseLike<T>

/** The shortcuts of a node whose leases and keys are in the same state. */
export interface FencedCalls extends SimpleCalls {
  lock<T>(name: string, work: FencedWork<T>, options?: LockOptions): Promise<T>
}

/** Returns `calls` with a `lock` that gives its work fenced writes. */
export function withFencedLock(calls: SimpleCalls, state: KeyValueState): FencedCalls {
  return {
    ...calls,
    lock: async (name, work, options) => {
      checkType('work', work, 'function')
      const run = (lock: HeldLock): ReturnType<typeof work> =>
        work({ ...lock, fenced: createFencedWrites(state, name, lock) })
      return await calls.lock(name, run, options)
    },
  }
}

export function createFencedWrites(
  state: KeyValueState,
  name: string,
  lock: HeldLock,
): FencedWrites {
  const key = LEASES_PREFIX + name
  /** The revision of the lease's entry, once it has been read. */
  let known: Revision | undefined

  async function readFence(signal: AbortSignal): Promise<Revision> {
    const item = await state.get(key, { signal })
    const entry = item && decodeLeaseEntry(item.value)
    if (item === undefined || entry?.epoch !== lock.epoch || entry.holder === undefined) {
      throw new LeaseLostError(name, 'refused')
    }
    return (known = item.modRevision)
  }

  async function run(given: Transaction, own?: AbortSignal): Promise<TransactionResult> {
    const { compare, success } = checkTransaction(given).transaction
    const signal = own ? AbortSignal.any([lock.signal, own]) : lock.signal
    for (let modRevision = known ?? (await readFence(signal)); ;) {
      const fence: Compare = { key, modRevision }
      const result = await state.transact({ compare: [fence, ...compare], success }, { signal })
      if (result.succeeded) return result
      // If the lease's entry is unchanged, one of the caller's comparisons has failed.
      const now = await readFence(signal)
      if (now === modRevision) return result
      modRevision = now
    }
  }

  const write = (mutation: Mutation, signal?: AbortSignal): Promise<TransactionResult> =>
    run({ compare: [], success: [mutation] }, signal)

  return {
    put: async (target, value, options) => {
      checkOptions('fenced.put', options, PUT_OPTIONS)
      return (await write(putOf(target, value, options?.leaseId ?? undefined), options?.signal))
        .revision
    },
    delete: async (target, options) => {
      checkOptions('fenced.delete', options, ABORT_OPTIONS)
      await write({ type: 'delete', range: { key: target } }, options?.signal)
    },
    transact: async (transaction, options) => {
      checkOptions('fenced.transact', transaction, { compare: 'array', success: 'array' })
      checkOptions('fenced.transact', options, ABORT_OPTIONS)
      return await run(transaction, options?.signal)
    },
  }
}
