/**
 * Delta encoding of device states. Between checkpoints, 0.1 to 0.4 KiB of 80 to 170 KiB differ, so
 * the differing blocks are sent whole.
 *
 * The layout is little-endian: u32 length of the new state, then for each run of differing blocks
 * u32 offset, u32 length, bytes.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { StateError } from '../../errors.ts'

/** Smaller blocks send fewer equal bytes but more 8-byte headers. 64 suits scattered counters. */
const BLOCK_BYTES = 64

/** The largest device state. A typical one has 170 KiB, and hot-plugged devices add to that. */
export const STATE_BYTES_MAX: number = 8 * 1024 * 1024

/** Returns the delta that turns `base` into `next`. */
export function encodeStateDifference(base: Uint8Array, next: Uint8Array): Uint8Array {
  const runs: { start: number; end: number }[] = []
  const [before, after] = [viewOf(base), viewOf(next)]
  for (let start = 0; start < next.byteLength; start += BLOCK_BYTES) {
    const end = Math.min(start + BLOCK_BYTES, next.byteLength)
    if (isEqual(before, after, start, end)) continue
    const last = runs.at(-1)
    if (last?.end === start) last.end = end
    else runs.push({ start, end })
  }
  const bytes = runs.reduce((sum, { start, end }) => sum + 8 + end - start, 4)
  const difference = new Uint8Array(bytes)
  const view = viewOf(difference)
  view.setUint32(0, next.byteLength, true)
  let offset = 4
  for (const { start, end } of runs) {
    view.setUint32(offset, start, true)
    view.setUint32(offset + 4, end - start, true)
    difference.set(next.subarray(start, end), offset + 8)
    offset += 8 + end - start
  }
  return difference
}

/** Compares by words, because every response of a guest waits for this. */
function isEqual(base: DataView, next: DataView, start: number, end: number): boolean {
  if (end > base.byteLength) return false
  let at = start
  for (; at + 4 <= end; at += 4) {
    if (base.getInt32(at, true) !== next.getInt32(at, true)) return false
  }
  for (; at < end; at++) if (base.getUint8(at) !== next.getUint8(at)) return false
  return true
}

/**
 * Applies a delta. It overwrites and returns `base` unless the length changes, because a new array
 * for each checkpoint would pile up in V8's old generation.
 * @throws {StateError} `ERR_ENDOPHYTE_STATE` if it is malformed. `base` is then unchanged.
 */
export function applyStateDifference(base: Uint8Array, difference: Uint8Array): Uint8Array {
  if (difference.byteLength < 4) throw new StateError('device state: difference too short')
  const view = viewOf(difference)
  const length = view.getUint32(0, true)
  if (length > STATE_BYTES_MAX) throw new StateError(`device state of ${length} bytes`)
  const runs: { start: number; bytes: Uint8Array }[] = []
  let offset = 4
  while (offset < difference.byteLength) {
    if (offset + 8 > difference.byteLength) {
      throw new StateError('device state: difference cut off')
    }
    const start = view.getUint32(offset, true)
    const bytes = view.getUint32(offset + 4, true)
    offset += 8
    if (bytes === 0 || start + bytes > length || offset + bytes > difference.byteLength) {
      throw new StateError(`device state: run of ${bytes} bytes at ${start}`)
    }
    runs.push({ start, bytes: difference.subarray(offset, offset + bytes) })
    offset += bytes
  }
  const next = length === base.length ? base : new Uint8Array(length)
  if (next !== base) next.set(base.subarray(0, length))
  for (const { start, bytes } of runs) next.set(bytes, start)
  return next
}

/**
 * A VM's device state. `head` is captured once, `tail` in each checkpoint (migration-stream.ts).
 */
export interface DeviceState {
  readonly head: Uint8Array
  readonly tail: Uint8Array
  /** The chunks of its device memory, if it has any (device-memory.ts). */
  readonly memory?: readonly Uint8Array[] | undefined
}

/** Encodes a state as the u32 length of the head, the head, and the tail. */
export function encodeDeviceState({ head, tail }: DeviceState): Uint8Array {
  const bytes = new Uint8Array(4 + head.byteLength + tail.byteLength)
  viewOf(bytes).setUint32(0, head.byteLength, true)
  bytes.set(head, 4)
  bytes.set(tail, 4 + head.byteLength)
  return bytes
}

/**
 * Decodes into copies, so that the message need not be kept.
 * @throws {StateError}
 */
export function decodeDeviceState(bytes: Uint8Array): DeviceState {
  if (bytes.byteLength < 4) throw new StateError('device state too short')
  const headBytes = viewOf(bytes).getUint32(0, true)
  if (headBytes > bytes.byteLength - 4 || bytes.byteLength > STATE_BYTES_MAX) {
    throw new StateError(`device state of ${bytes.byteLength} bytes with a head of ${headBytes}`)
  }
  // The method `slice` of a Buffer would not copy.
  const head = new Uint8Array(bytes.subarray(4, 4 + headBytes))
  return { head, tail: new Uint8Array(bytes.subarray(4 + headBytes)) }
}
