/** One-call shortcuts for common uses of `KeyValueState` and `FencingLeases`. */
import type {
  AbortOptions,
  FencingLeases,
  KeyValueState,
  Mutation,
  ReadOptions,
  Revision,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import { type LockOptions, Locks, type LockWork } from './lock.ts'

export interface PutOptions extends AbortOptions {
  /** A lease from `state.grant`. The key is deleted when that lease ends. */
  readonly leaseId?: bigint
}

export const PUT_OPTIONS: Shape<PutOptions> = { ...ABORT_OPTIONS, leaseId: 'bigint|number?' }

/** Guarantees, limits and errors are those of `KeyValueState` and `FencingLeases`. */
export interface SimpleCalls {
  /**
   * Writes a value, with text as UTF-8.
   * @throws {RangeError} if the text has a lone surrogate
   */
  put(key: string, value: string | Uint8Array, options?: PutOptions): Promise<Revision>
  /**
   * Reads a value as text; `state.get` returns bytes and revisions.
   * @throws {TypeError} if the value is not UTF-8
   */
  get(key: string, options?: ReadOptions): Promise<string | undefined>
  /** Deletes a key, and resolves to whether it existed. */
  delete(key: string, options?: AbortOptions): Promise<boolean>
  /**
   * Runs `work` under the fencing lease `name`, and releases the lease when `work` has settled. It
   * then settles as `work` did, or rejects with `ERR_LEASE_LOST` if the lease ended first. The
   * error of `work` is then its `cause`. Callers get the lock in the order of their calls. It is
   * not reentrant.
   *
   * @throws {RangeError} if the name begins with `volume/` or `ram/`
   */
  lock<T>(name: string, work: LockWork<T>, options?: LockOptions): Promise<T>
}

export interface SimpleCallsDeps {
  readonly state: KeyValueState
  readonly leases: FencingLeases
}

/**
 * Creates the shortcuts for any state and leases. The result of `createPrimary` already has them.
 */
export function createSimpleCalls(deps: SimpleCallsDeps): SimpleCalls {
  checkFields('deps', deps, { state: 'object?', leases: 'object?' })
  return simpleCallsOver(deps.state, new Locks({ leases: deps.leases, clock: createSystemClock() }))
}

/** Like {@link createSimpleCalls}, for an owner that closes the locks. */
export function simpleCallsOver(state: KeyValueState, locks: Locks): SimpleCalls {
  return {
    put: async (key, value, options = {}) => {
      const { leaseId, signal } = givenOptions('put', options, PUT_OPTIONS)
      const success = [putOf(key, value, leaseId)]
      return (await state.transact({ compare: [], success }, signal ? { signal } : {})).revision
    },
    get: async (key, options) => {
      const found = await state.get(key, options)
      return found && textOf(key, found.value)
    },
    delete: (key, options) => deleteKey(state, key, options),
    lock: (name, work, options) => locks.run(name, work, options),
  }
}

/** Resolves to whether the key existed. */
export async function deleteKey(
  state: KeyValueState,
  key: string,
  options: AbortOptions | undefined,
): Promise<boolean> {
  const isAbsent = [{ key, modRevision: 0n }]
  const failure = [{ type: 'delete', range: { key } }] as const
  return !(await state.transact({ compare: isAbsent, success: [], failure }, options)).succeeded
}

export function putOf(key: string, value: string | Uint8Array, leaseId?: bigint): Mutation {
  return { type: 'put', key, value: bytesOf(value), ...(leaseId !== undefined && { leaseId }) }
}

export function bytesOf(value: string | Uint8Array): Uint8Array {
  checkType('value', value, 'string|bytes')
  if (typeof value !== 'string') return value
  if (value.isWellFormed()) return new TextEncoder().encode(value)
  throw new RangeError('value must be well-formed text, got half of a surrogate pair')
}

export function textOf(key: string, value: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value)
  } catch (cause) {
    throw new TypeError(`key must hold UTF-8, got ${key}: read it by state.get`, { cause })
  }
}
