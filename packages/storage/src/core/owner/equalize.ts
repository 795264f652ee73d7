/** Synchronizes replicas by comparing chunk hashes, for failover, catch-up, repair and scrub. */
import { DAMAGED, partsOf, type Range, type Reply } from '../messages.ts'
import type { OwnerState, Peer, ScrubResult } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { anyEnded, askAll, type Session } from './session.ts'

/** The replicas that take part in a synchronization. */
export interface Parties {
  /** The replicas to copy from, preferring the first with intact data. They are repaired too. */
  readonly sources: readonly Session[]
  readonly target?: Session
  /**
   * Whether a majority of sources overrules the first. Use it for replicas that should be equal.
   */
  readonly isByMajority?: boolean
  /** Runs before any data of a source is copied to others. */
  readonly beforeUse?: (source: Session) => Procedure
  /** Gets the percentage of the regions that are done, at first and whenever it changes. */
  readonly onProgress?: (percent: number) => void
}

/** How many repaired regions may go unflushed. A longer flush would look like a timeout. */
const FLUSH_REGIONS = 8
/**
 * How long a scrub waits for a replica that responds but is not current, in units of `slowMs`. It
 * covers the return of one that the scrub's own reads have made slow enough to be dropped.
 */
const RETURN_PATIENCE = 16

/** Returns the regions that any of the replicas has marked, in ascending order. */
export function* markedOn(sessions: readonly Session[]): Procedure<number[]> {
  const replies = yield* askAll(sessions, { type: 'marks' })
  const regions = replies.flatMap((reply) => (reply.type === 'marked' ? reply.regions : []))
  return [...new Set(regions)].sort((one, other) => one - other)
}

/**
 * Makes the replicas equal in these regions, and flushes the repairs. If a session ends meanwhile,
 * the work may be incomplete.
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
  const percentAt = (index: number): number => Math.floor((100 * index) / regions.length)
  for (const [index, region] of regions.entries()) {
    if (percentAt(index) > percentAt(index - 1)) parties.onProgress?.(percentAt(index))
    const offset = region * regionBytes
    const range = { offset, length: Math.min(regionBytes, state.sizeBytes - offset) }
    if (range.length <= 0 || anyEnded(all)) break
    // Earlier changes precede this in every session. Hold back later ones, which must not come
    // between a read and the write of its data.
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

/**
 * Reads and repairs the whole volume on the current replicas. Leaving ones lose a tied vote. It
 * waits for a replica that is only slow, because a scrub without it would miss its damage.
 */
export function* scrub(state: OwnerState): Procedure<ScrubResult> {
  const isLeaving = ({ node }: Session): number => Number(!state.wanted.nodes.includes(node))
  let [repairedBytes, lostBytes] = [0, 0]
  /** A repeated attempt may repeat repairs, so only the largest of a region counts. */
  let regionRepairedBytes = 0
  const awaited = new Set(state.peers.values())
  let until = state.runMs + RETURN_PATIENCE * state.config.slowMs
  for (let region = 0; region * state.config.regionBytes < state.sizeBytes;) {
    const missing = (): Peer[] => [...awaited].filter((peer) => peer.session?.phase !== 'current')
    yield () => state.runMs >= until || !missing().some((peer) => mayReturn(state, peer))
    for (const peer of missing()) awaited.delete(peer)
    const sources = (yield* state.sources()).sort((one, other) => isLeaving(one) - isLeaving(other))
    const found = yield* equalize(state, { sources, isByMajority: true }, [region])
    regionRepairedBytes = Math.max(regionRepairedBytes, found.repairedBytes)
    if (anyEnded(sources)) continue
    repairedBytes += regionRepairedBytes
    regionRepairedBytes = 0
    lostBytes += found.lostBytes
    region++
    until = state.runMs + RETURN_PATIENCE * state.config.slowMs
  }
  return { repairedBytes, lostBytes }
}

/** Whether a replica is on its way to being current, as far as its latest session shows. */
function mayReturn({ peers }: OwnerState, peer: Peer): boolean {
  const { session } = peer
  if (peers.get(peer.node) !== peer) return false
  return !session?.isEnded || (session.fault === 'broken' && !session.isUnanswered)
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

/** Repairs one block of a chunk that no source has intact. Each source may have other blocks. */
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
  // Forbid unmapping, which skips blocks whose checksums say zeroes even if they are damaged.
  const isZero = bytes.every((byte) => byte === 0)
  return to.map((session) =>
    session.ask(
      isZero ? { type: 'zero', ...range, mayUnmap: false } : { type: 'write', ...range, bytes },
    ),
  )
}
