/**
 * Encodes a device state as a checkpoint's attachment: whole, or as the changes since the last.
 *
 * For a machine with device memory, both forms start with its chunks. The layout is little-endian:
 * u32 count, then for each chunk u32 length and bytes. An unchanged chunk has the length 0.
 */
import { StateError } from '../../errors.ts'
import {
  applyStateDifference,
  decodeDeviceState,
  type DeviceState,
  encodeDeviceState,
  encodeStateDifference,
} from './state-difference.ts'

type Chunks = readonly Uint8Array[]

const UNCHANGED = new Uint8Array()

export function encodeFullState(state: DeviceState): Uint8Array {
  return withChunks(state.memory, encodeDeviceState(state))
}

/** An unchanged chunk must be the same array in both states. */
export function encodeStateChanges(base: DeviceState, { tail, memory }: DeviceState): Uint8Array {
  const changed = memory?.map((chunk, at) => (chunk === base.memory?.[at] ? UNCHANGED : chunk))
  return withChunks(changed, encodeStateDifference(base.tail, tail))
}

/** @throws {StateError} `ERR_ENDOPHYTE_STATE` if it is malformed */
export function decodeFullState(bytes: Uint8Array, hasMemory: boolean): DeviceState {
  if (!hasMemory) return decodeDeviceState(bytes)
  const { memory, rest } = readChunks(bytes, [])
  return { ...decodeDeviceState(rest), memory }
}

/**
 * Returns the changed state, which may have overwritten the tail of `base`.
 * @throws {StateError} `ERR_ENDOPHYTE_STATE` if they are malformed
 */
export function applyStateChanges(base: DeviceState, bytes: Uint8Array): DeviceState {
  const { rest, ...chunks } = base.memory ? readChunks(bytes, base.memory) : { rest: bytes }
  return { head: base.head, tail: applyStateDifference(base.tail, rest), ...chunks }
}

function withChunks(chunks: Chunks | undefined, rest: Uint8Array): Uint8Array {
  if (chunks === undefined) return rest
  const bytes = new Uint8Array(chunks.reduce((sum, one) => sum + 4 + one.length, 4 + rest.length))
  const view = new DataView(bytes.buffer)
  view.setUint32(0, chunks.length, true)
  let at = 4
  for (const chunk of chunks) {
    view.setUint32(at, chunk.length, true)
    bytes.set(chunk, at + 4)
    at += 4 + chunk.length
  }
  bytes.set(rest, at)
  return bytes
}

function readChunks(bytes: Uint8Array, base: Chunks): { memory: Chunks; rest: Uint8Array } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  const take = (length: number): number => {
    at += length
    if (at > bytes.length) throw new StateError('device memory is cut off')
    return at - length
  }
  const memory: Uint8Array[] = []
  for (const count = view.getUint32(take(4), true); memory.length < count;) {
    const length = view.getUint32(take(4), true)
    const start = take(length)
    // A copy lets the message be freed.
    const chunk = length > 0 ? new Uint8Array(bytes.subarray(start, at)) : base[memory.length]
    if (chunk === undefined) throw new StateError('device memory lacks a chunk')
    memory.push(chunk)
  }
  return { memory, rest: bytes.subarray(at) }
}
