/** Makes copies equal by the hashes of their chunks: for failover, return, repair and scrub. */
import { DAMAGED, partsOf, type Range, type Reply } from './messages.ts'
import type { OwnerState, ScrubResult } from './owner-state.ts'
import type { Procedure } from './procedures.ts'
import { anyEnded, askAll, type Session } from './session.ts'

export interface Parties {
  /** What they hold may be taken, from the first that has it whole. They are mended too. */
  readonly sources: readonly Session[]
  readonly target?: Session
  /** Most sources outvote the first: for those that should have been equal. */
  readonly isByMajority?: boolean
  /** Runs before anything of a source is spread. */
  readonly beforeUse?: (source: Session) => Procedure
}

/** Regions between two flushes of what is mended: a longer flush would be taken for silence. */
const FLUSH_REGIONS = 8

/** Where any of them has a mark, ascending. */
export function* markedOn(sessions: readonly Session[]): Procedure<number[]> {
  const replies = yield* askAll(sessions, { type: 'marks' })
  const regions = replies.flatMap((reply) => (reply.type === 'marked' ? reply.regions : []))
  return [...new Set(regions)].sort((one, other) => one - other)
}

/**
 * What was mended is durable at the end. If one of the sessions has ended by then, the work may be
 * half done.
 */
export function* equalize(
  state: OwnerState,
  parties: Parties,
  regions: readonly number[],
): Procedure<ScrubResult> {
  const { regionBytes } = state.config
  const all = parties.target ? [...parties.sources, parties.target] : parties.sources
  const work: Work = { ...parties, state, all, repairedBytes: 0, lostBytes: 0 }
  let flushedBytes = 0
  for (const region of regions) {
    const offset = region * regionBytes
    const range = { offset, length: Math.min(regionBytes, state.sizeBytes - offset) }
    if (range.length <= 0 || anyEnded(all)) break
    // Earlier changes are before us in every session. Later ones must not come between a read
    // and the write of what it found.
    state.held.add(range)
    try {
      yield* equalizeRange(work, range)
    } finally {
      state.held.delete(range)
    }
    if (work.repairedBytes - flushedBytes < FLUSH_REGIONS * regionBytes) continue
    flushedBytes = work.repairedBytes
    yield* askAll(all, { type: 'flush' })
  }
  if (work.repairedBytes > flushedBytes) yield* askAll(all, { type: 'flush' })
  return { repairedBytes: work.repairedBytes, lostBytes: work.lostBytes }
}

interface Work extends Parties {
  readonly state: OwnerState
  readonly all: readonly Session[]
  repairedBytes: number
  lostBytes: number
}

function* equalizeRange(work: Work, range: Range): Procedure {
  const { state, all, sources } = work
  const replies = yield* askAll(all, { type: 'hashes', ...range })
  const differing = [...partsOf(range, state.config.chunkBytes)].flatMap((chunk, index) => {
    const hashOf = (session: Session): string => {
      const reply = replies[all.indexOf(session)]
      return (reply?.type === 'hashed' ? reply.hashes[index] : undefined) ?? DAMAGED
    }
    const whole = sources.filter((source) => hashOf(source) !== DAMAGED)
    const votes = (one: Session): number =>
      whole.filter((other) => hashOf(other) === hashOf(one)).length
    const [source] = work.isByMajority
      ? whole.toSorted((one, other) => votes(other) - votes(one))
      : whole
    const lacking = all.filter((one) => source === undefined || hashOf(one) !== hashOf(source))
    if (lacking.length === 0) return []
    return [{ chunk, source, lacking, read: source?.ask({ type: 'read', ...chunk }) }]
  })
  const writes: Procedure<Reply>[] = []
  for (const { chunk, source, lacking, read } of differing) {
    const reply = read && (yield* read)
    if (anyEnded(all)) return
    if (source && reply?.type === 'data') {
      if (work.beforeUse) yield* work.beforeUse(source)
      writes.push(...spread(work, lacking, chunk, reply.bytes))
    } else {
      for (const block of partsOf(chunk, state.config.blockBytes)) yield* salvage(work, block)
    }
  }
  for (const write of writes) yield* write
}

/** No source has the chunk whole, but each may have other blocks of it. */
function* salvage(work: Work, block: Range): Procedure {
  for (const source of work.sources) {
    const reply = yield* source.ask({ type: 'read', ...block })
    if (anyEnded(work.all)) return
    if (reply.type !== 'data') continue
    if (work.beforeUse) yield* work.beforeUse(source)
    const others = work.all.filter((one) => one !== source)
    for (const write of spread(work, others, block, reply.bytes)) yield* write
    return
  }
  work.lostBytes += block.length
  work.state.emit({ type: 'damaged', offset: block.offset })
}

function spread(
  work: Work,
  to: readonly Session[],
  range: Range,
  bytes: Uint8Array,
): Procedure<Reply>[] {
  work.state.touch(range)
  work.repairedBytes += range.length * to.length
  // Zeroes that may be unmapped are not written where the sums say zeroes, damaged or not.
  const isZero = bytes.every((byte) => byte === 0)
  return to.map((session) =>
    session.ask(
      isZero ? { type: 'zero', ...range, mayUnmap: false } : { type: 'write', ...range, bytes },
    ),
  )
}
