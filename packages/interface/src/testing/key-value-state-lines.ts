import type { KeyRange, KeyValue, Mutation } from '../key-value-state.ts'
import { bytesOf, textOf } from './case-kit.ts'

export const ALL: KeyRange = { prefix: '' }

export function put(key: string, value: string | Uint8Array = '', leaseId?: bigint): Mutation {
  const bytes = typeof value === 'string' ? bytesOf(value) : value
  return { type: 'put', key, value: bytes, ...(leaseId === undefined ? {} : { leaseId }) }
}

export function remove(range: KeyRange): Mutation {
  return { type: 'delete', range }
}

export function lineOf({ key, value }: KeyValue): string {
  return `${key}=${textOf(value)}`
}

/** Sorts keys by their UTF-8 bytes. */
export function inByteOrder(keys: readonly string[]): readonly string[] {
  return keys.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
}
