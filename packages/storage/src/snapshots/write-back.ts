/** Returns a volume to a snapshot by ordinary writes, which reach every replica. */
import assert from 'node:assert/strict'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { CHUNK_BYTES } from '../chunks.ts'
import { PIECE_BYTES, ZEROES_BYTES } from '../constants.ts'
import { type Extent, partsOf, type Range } from '../core/messages.ts'
import type { Outcome } from '../core/owner/owner-state.ts'
import type { Operation } from '../core/owner/owner.ts'

/** How many pieces are copied at once, so that the replicas save old chunks with shared flushes. */
const PIECES_AT_ONCE = 16

interface WriteBackDeps {
  /** The snapshot's blocks as they are stored. An encrypted volume therefore needs no key. */
  readonly snapshot: BlockVolume
  readonly ask: (operation: Operation) => Promise<Outcome>
  readonly options: AbortOptions | undefined
}

/**
 * Makes the volume equal to the snapshot in these ranges, and zeroes beyond the snapshot's size. It
 * writes only what differs, because each write takes space in the newest snapshot.
 */
export async function writeBack(deps: WriteBackDeps, ranges: readonly Range[]): Promise<void> {
  const pieces = piecesOf(deps, ranges)
  const work = async (): Promise<void> => {
    for await (const { kind, ...piece } of pieces)
      await (kind === 'data' ? copy(deps, piece) : empty(deps, piece))
  }
  // A failure ends `pieces`. No write may be left running when the caller hears of it.
  for (const result of await Promise.allSettled(Array.from({ length: PIECES_AT_ONCE }, work)))
    if (result.status === 'rejected') throw result.reason
}

async function* piecesOf(
  { snapshot, options }: WriteBackDeps,
  ranges: readonly Range[],
): AsyncGenerator<Range & Extent> {
  const layoutOf = async ({ offset, length }: Range): Promise<readonly Extent[]> =>
    offset < snapshot.sizeBytes
      ? await snapshot.extents(offset, Math.min(length, snapshot.sizeBytes - offset), options)
      : [{ length, kind: 'hole' }]
  for (const range of ranges) {
    for await (const extent of extentsIn(range, layoutOf)) {
      if (extent.kind !== 'data') yield extent
      else for (const part of partsOf(extent, PIECE_BYTES)) yield { ...part, kind: 'data' }
    }
  }
}

async function* extentsIn(
  range: Range,
  layoutOf: (rest: Range) => Promise<readonly Extent[]>,
): AsyncGenerator<Range & Extent> {
  for (let offset = range.offset, end = offset + range.length; offset < end;) {
    for (const extent of await layoutOf({ offset, length: end - offset })) {
      yield { ...extent, offset }
      offset += extent.length
    }
  }
}

async function copy({ snapshot, ask, options }: WriteBackDeps, piece: Range): Promise<void> {
  const wanted = Buffer.alloc(piece.length)
  await snapshot.read(piece.offset, wanted, options)
  const present = await ask({ type: 'read', ...piece })
  const writes = [...partsOf(piece, CHUNK_BYTES)].flatMap((chunk) => {
    const from = chunk.offset - piece.offset
    const bytes = wanted.subarray(from, from + chunk.length)
    const isEqual =
      present.type === 'data' && bytes.equals(present.bytes.subarray(from, from + chunk.length))
    return isEqual ? [] : [ask({ type: 'write', ...chunk, bytes })]
  })
  await Promise.all(writes)
}

async function empty({ ask }: WriteBackDeps, range: Range): Promise<void> {
  const layoutOf = async (rest: Range): Promise<readonly Extent[]> => {
    const outcome = await ask({ type: 'extents', ...rest })
    assert(outcome.type === 'layout')
    return outcome.extents
  }
  for await (const extent of extentsIn(range, layoutOf)) {
    if (extent.kind !== 'data') continue
    for (const part of partsOf(extent, ZEROES_BYTES))
      await ask({ type: 'zero', ...part, mayUnmap: true })
  }
}
