/**
 * Joins, compares and splits byte arrays without Node's `Buffer`, so that cores can use it.
 *
 * @packageDocumentation
 */
import type { Bytes } from './base.ts'

export { FieldReader, STRICT_CBOR } from './field-reader.ts'
export { type FrameFormat, FrameSplitter } from './frame-splitter.ts'

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Returns the arrays that a message consists of, without copying them. */
export function partsOf(message: Bytes): Uint8Array[] {
  return message instanceof Uint8Array ? [message] : [...message]
}

export function totalLength(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

/** Copies the parts into one new array, which has a buffer of its own. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(totalLength(parts))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

/** Works like {@link concatBytes}, but returns a single part without a copy. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  return (parts.length === 1 && parts[0]) || concatBytes(parts)
}

/** Compares lexicographically. A prefix sorts first. */
export function compareBytes(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length)
  for (let at = 0; at < length; at++) {
    if (one[at] !== other[at]) return (one[at] as number) - (other[at] as number)
  }
  return one.length - other.length
}

/** The comparison does not take constant time, so it is not for secrets. */
export function equalBytes(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return one === other || (one.length === other?.length && compareBytes(one, other) === 0)
}

/**
 * Frees the buffer of `bytes` at once, if `bytes` covers all of it. `bytes` is then empty.
 *
 * Buffers left to the garbage collector trigger full collections. When a 192 MiB image was sent to
 * a standby (two CPUs under load), collections and allocation took 0.25 s of the 0.75 s of CPU time
 * at both ends together.
 */
export function freeBuffer(bytes: Uint8Array): void {
  const { buffer, byteLength } = bytes
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}
