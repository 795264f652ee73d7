/** The usual things in one call each, over the contracts of state and leases. */
import type {
  AbortOptions,
  FencingLeases,
  KeyValueState,
  ReadOptions,
  Revision,
} from '@mycelium/interface'
import { type LockOptions, type LockWork, withLock } from './lock.ts'

export interface PutOptions extends AbortOptions {
  /** Of `state.grant`: the key is deleted when that lease ends. */
  readonly leaseId?: bigint
}

/** Guarantees, limits and errors are those of `KeyValueState` and `FencingLeases`. */
export interface SimpleCalls {
  /** Text is kept as UTF-8. @throws {RangeError} it has half of a surrogate pair */
  put(key: string, value: string | Uint8Array, options?: PutOptions): Promise<Revision>
  /** `state.get` gives bytes and revisions. @throws {TypeError} the value is not UTF-8 */
  get(key: string, options?: ReadOptions): Promise<string | undefined>
  /** Resolves to whether the key was there. */
  delete(key: string, options?: AbortOptions): Promise<boolean>
  /**
   * Runs `work` under the fencing lease `name`, and releases that when `work` has settled. Settles
   * after `work`, and as it does, but with `ERR_LEASE_LOST` if the lease ended first. Not
   * reentrant.
   */
  lock<T>(name: string, work: LockWork<T>, options?: LockOptions): Promise<T>
}

export interface SimpleCallsDeps {
  readonly state: KeyValueState
  readonly leases: FencingLeases
}

/** For any state and leases; what `createPrimary` gives has them already. */
export function createSimpleCalls({ state, leases }: SimpleCallsDeps): SimpleCalls {
  return {
    put: async (key, value, { leaseId, ...options } = {}) => {
      const lease = leaseId === undefined ? {} : { leaseId }
      const put = { type: 'put', key, value: bytesOf(value), ...lease } as const
      return (await state.transact({ compare: [], success: [put] }, options)).revision
    },
    get: async (key, options) => {
      const found = await state.get(key, options)
      return found && textOf(key, found.value)
    },
    delete: async (key, options) => {
      const isAbsent = [{ key, modRevision: 0n }]
      const failure = [{ type: 'delete', range: { key } }] as const
      return !(await state.transact({ compare: isAbsent, success: [], failure }, options)).succeeded
    },
    lock: (name, work, options) => withLock(leases, name, work, options),
  }
}

function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value
  if (typeof value !== 'string') {
    throw new TypeError(`value must be a string or a Uint8Array, got ${typeof value}`)
  }
  if (value.isWellFormed()) return new TextEncoder().encode(value)
  throw new RangeError('value must be well-formed text, got half of a surrogate pair')
}

function textOf(key: string, value: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value)
  } catch (cause) {
    throw new TypeError(`key must hold UTF-8, got ${key}: read it by state.get`, { cause })
  }
}
