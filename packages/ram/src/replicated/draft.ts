/**
 * Runs the function of an update or read on copies. The program never gets the region itself, so it
 * cannot write during a checkpoint, and a function that throws has changed nothing.
 */
import { checkRange } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { PAGE_BYTES } from '../constants.ts'
import { RamClosedError } from '../errors.ts'
import { REPLACING_VIEWS_MAX, UPDATE_PAGES_MAX } from './constants.ts'
import type { Draft, ViewType } from './types.ts'

/** The largest element of a typed array. A copy keeps the region's alignment up to this size. */
const ALIGNMENT_BYTES = 8

/** The copy of the bytes from `start` to `end`, which ends where its buffer does. */
interface Copy {
  readonly start: number
  readonly end: number
  readonly bytes: Uint8Array<ArrayBuffer>
}

/** The copies of one update. */
interface Copies {
  /** The copies that are written back. They are sorted, and do not overlap. */
  readonly kept: Copy[]
  /** For each view that has replaced others: their copies, each with its content at that time. */
  readonly replaced: (readonly [Copy, Uint8Array])[][]
}

/** A function of the program, and whether its changes count. */
export interface Work {
  readonly run: (draft: Draft) => unknown
  readonly isUpdate: boolean
}

/**
 * Runs `work`, and writes all its changes to `memory`. If it throws, `memory` is unchanged.
 * @returns the function's result, and the number of changed pages
 */
export function perform(
  { run, isUpdate }: Work,
  memory: Uint8Array,
): { readonly result: unknown; readonly pageCount: number } {
  const copies: Copies = { kept: [], replaced: [] }
  let isOver = false
  const view: Draft['view'] = (type, byteOffset, length) => {
    if (isOver) throw new RamClosedError('the draft is used after its function has returned')
    const end = endOf(type, byteOffset, length, memory.length)
    const { start, bytes } =
      isUpdate && length > 0
        ? keptCopy(copies, memory, byteOffset, end)
        : copyOf(memory, byteOffset, end)
    return new type(bytes.buffer, bytes.byteOffset + byteOffset - start, length)
  }
  try {
    const result = run({ view })
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then === 'function') {
      // The call rejects with the cause, so what the function does afterwards is of no interest.
      Promise.resolve(result).catch(() => {})
      throw new TypeError(`${isUpdate ? 'change' : 'look'} must be synchronous, got a Promise`)
    }
    checkUnchanged(copies)
    return { result, pageCount: writeBack(copies.kept, memory) }
  } finally {
    isOver = true
  }
}

/** Checks the arguments of `view`, and returns the offset after its last byte. */
function endOf(type: ViewType<unknown>, byteOffset: number, length: number, bytes: number): number {
  checkType('type', type, 'function')
  const { BYTES_PER_ELEMENT: unit = 1 } = type as { readonly BYTES_PER_ELEMENT?: number }
  if (type !== DataView && Object.getPrototypeOf(type) !== Object.getPrototypeOf(Uint8Array)) {
    throw new TypeError(`type must be DataView or a typed array's class, got ${type.name}`)
  }
  checkType('byteOffset', byteOffset, 'number')
  checkType('length', length, 'number')
  checkRange('byteOffset', byteOffset, [0, bytes])
  if (byteOffset % unit !== 0) {
    throw new RangeError(`byteOffset must be a multiple of ${unit}, got ${byteOffset}`)
  }
  checkRange('length', length, [0, (bytes - byteOffset) / unit])
  return byteOffset + length * unit
}

function copyOf(memory: Uint8Array, start: number, end: number): Copy {
  const padding = start % ALIGNMENT_BYTES
  const bytes = new Uint8Array(new ArrayBuffer(padding + end - start), padding)
  bytes.set(memory.subarray(start, end))
  return { start, end, bytes }
}

/** Returns the copy that contains a range. A new one takes over from those that it overlaps. */
function keptCopy(copies: Copies, memory: Uint8Array, start: number, end: number): Copy {
  const { kept, replaced } = copies
  let [index, after] = [0, kept.length]
  while (index < after) {
    const middle = (index + after) >> 1
    if ((kept[middle]?.end ?? 0) <= start) index = middle + 1
    else after = middle
  }
  const next = kept[index]
  if (next !== undefined && next.start <= start && end <= next.end) return next
  while ((kept[after]?.start ?? end) < end) after++
  const overlapped = kept.slice(index, after)
  if (overlapped.length > 0) {
    if (replaced.length === REPLACING_VIEWS_MAX) {
      const remedy = 'view the whole range first'
      throw new RangeError(`view may replace earlier ones ${REPLACING_VIEWS_MAX} times: ${remedy}`)
    }
    replaced.push(overlapped.map((old) => [old, old.bytes.slice()]))
  }
  const from = Math.min(start, overlapped[0]?.start ?? start)
  const copy = copyOf(memory, from, Math.max(end, overlapped.at(-1)?.end ?? end))
  for (const old of overlapped) copy.bytes.set(old.bytes, old.start - from)
  kept.splice(index, overlapped.length, copy)
  return copy
}

/** @throws {RangeError} if a copy was written after it was replaced, since that write is lost */
function checkUnchanged({ replaced }: Copies): void {
  for (const [{ start, end, bytes }, before] of replaced.flat()) {
    if (bytes.length > 0 && Buffer.compare(bytes, before) === 0) continue
    throw new RangeError(
      `view of bytes ${start} to ${end} was written after a later one had replaced it: ` +
        'write to the later one',
    )
  }
}

/** Writes the changed pages of all copies, or throws before it writes any. Returns their number. */
function writeBack(copies: readonly Copy[], memory: Uint8Array): number {
  const changes: (readonly [Uint8Array, number])[] = []
  const pages = new Set<number>()
  for (const { start, end, bytes } of copies) {
    if (bytes.length === 0) throw new TypeError('view must keep its buffer, got a detached one')
    for (let page = Math.floor(start / PAGE_BYTES); page * PAGE_BYTES < end; page++) {
      const from = Math.max(start, page * PAGE_BYTES)
      const to = Math.min(end, (page + 1) * PAGE_BYTES)
      const part = bytes.subarray(from - start, to - start)
      if (Buffer.compare(part, memory.subarray(from, to)) === 0) continue
      changes.push([part, from])
      pages.add(page)
    }
  }
  if (pages.size > UPDATE_PAGES_MAX) {
    throw new RangeError(`change must write at most ${UPDATE_PAGES_MAX} pages, got ${pages.size}`)
  }
  for (const [part, offset] of changes) memory.set(part, offset)
  return pages.size
}
