/** The messages of etcd's API version 3 (its `rpc.proto` and `kv.proto`) that we need. */
import { bytesField, findField } from './protobuf.ts'

export const PUT = '/etcdserverpb.KV/Put'
export const RANGE = '/etcdserverpb.KV/Range'
export const STATUS = '/etcdserverpb.Maintenance/Status'

/** Encodes a `PutRequest`. */
export function encodePut(key: string, value: Uint8Array): Uint8Array {
  return Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, value)])
}

/** Encodes a `RangeRequest` for one key. It is linearizable by default. */
export function encodeGet(key: string): Uint8Array {
  return bytesField(1, Buffer.from(key))
}

/** Returns the value of the first key in a `RangeResponse`. */
export function decodeGet(reply: Uint8Array): Uint8Array | undefined {
  const pair = findField(reply, 2)
  if (pair === undefined) return undefined
  return asBytes(findField(asBytes(pair), 5))
}

/** Returns whether the sender of a `StatusResponse` is the leader. */
export function decodeIsLeader(reply: Uint8Array): boolean {
  const member = findField(asBytes(findField(reply, 1)), 2)
  return member !== undefined && member === findField(reply, 4)
}

/** Returns a bytes field, which is empty if it is absent. */
function asBytes(field: bigint | Uint8Array = new Uint8Array()): Uint8Array {
  if (typeof field === 'bigint') throw new RangeError('field must be bytes, got a number')
  return field
}
