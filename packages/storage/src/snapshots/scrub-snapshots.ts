/** Has each replica read its snapshots, and repairs their damage from the other replicas. */
import type { Range, Reply, SnapshotRequest } from '../core/messages.ts'
import type { ScrubResult } from '../core/owner-state.ts'

/** Sends a request to one replica. */
type Ask = (request: SnapshotRequest) => Promise<Reply>

export type SnapshotScrub = Omit<ScrubResult, 'lostBytes'>

/** A replica that does not respond, or is of an older release, is left out. */
export async function scrubSnapshots(replicas: readonly Ask[]): Promise<SnapshotScrub> {
  const damaged = new Set<string>()
  let repairedBytes = 0
  for (const ask of replicas) {
    const others = replicas.filter((other) => other !== ask)
    const listed = await ask({ type: 'snapshot-list' })
    for (const snapshot of listed.type === 'listed' ? listed.snapshots : []) {
      for await (const range of damageOf(ask, snapshot)) {
        const bytes = await readIntact(others, snapshot, range)
        const reply = bytes && (await ask({ type: 'snapshot-repair', snapshot, ...range, bytes }))
        if (reply === undefined) damaged.add(snapshot)
        else if (reply.type === 'done') repairedBytes += range.length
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

async function readIntact(
  replicas: readonly Ask[],
  snapshot: string,
  range: Range,
): Promise<Uint8Array | undefined> {
  for (const ask of replicas) {
    const reply = await ask({ type: 'snapshot-read', snapshot, ...range })
    if (reply.type === 'data' && reply.bytes.length === range.length) return reply.bytes
  }
  return undefined
}
