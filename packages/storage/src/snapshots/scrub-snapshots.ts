/** Has each replica read its snapshots, and repairs their damage from the other replicas. */
import { isFault, type Range, type Reply, type SnapshotRequest } from '../core/messages.ts'
import type { ScrubResult } from '../core/owner/owner-state.ts'

/** Sends a request to one replica. */
type Ask = (request: SnapshotRequest) => Promise<Reply>

export type SnapshotScrub = Omit<ScrubResult, 'lostBytes'>

/**
 * A replica that does not respond, or is of an older release, is not checked. A snapshot counts as
 * damaged only if no replica can have it intact, because its owner is then told to remove it.
 */
export async function scrubSnapshots(replicas: readonly Ask[]): Promise<SnapshotScrub> {
  const lists = await Promise.all(replicas.map((ask) => ask({ type: 'snapshot-list' })))
  const listed = lists.map((reply) => (reply.type === 'listed' ? reply.snapshots : []))
  const isAnySilent = lists.some((reply) => isFault(reply, 'broken'))
  const damaged = new Set<string>()
  let repairedBytes = 0
  for (const [at, ask] of replicas.entries()) {
    for (const snapshot of listed[at] ?? []) {
      const others = replicas.filter(
        (_, other) => other !== at && listed[other]?.includes(snapshot),
      )
      for await (const range of damageOf(ask, snapshot)) {
        const bytes = await readIntact(others, snapshot, range)
        if (bytes === 'damaged' && !isAnySilent) damaged.add(snapshot)
        if (typeof bytes === 'string') continue
        const reply = await ask({ type: 'snapshot-repair', snapshot, ...range, bytes })
        if (reply.type === 'done') repairedBytes += range.length
      }
    }
  }
  return { repairedBytes, ...(damaged.size > 0 && { damagedSnapshots: [...damaged] }) }
}

async function* damageOf(ask: Ask, snapshot: string): AsyncGenerator<Range> {
  for (let offset = 0; ;) {
    const reply = await ask({ type: 'snapshot-check', snapshot, offset })
    if (reply.type !== 'checked' || reply.offset + reply.length <= offset) return
    if (reply.length > 0) yield { offset: reply.offset, length: reply.length }
    offset = reply.offset + reply.length
  }
}

/** Returns `broken` if no replica has sent the range, but one did not respond. */
async function readIntact(
  replicas: readonly Ask[],
  snapshot: string,
  range: Range,
): Promise<Uint8Array | 'damaged' | 'broken'> {
  let fault: 'damaged' | 'broken' = 'damaged'
  for (const ask of replicas) {
    const reply = await ask({ type: 'snapshot-read', snapshot, ...range })
    if (reply.type === 'data' && reply.bytes.length === range.length) return reply.bytes
    if (isFault(reply, 'broken')) fault = 'broken'
  }
  return fault
}
