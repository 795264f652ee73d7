/** Merges the events of several nodes into one history. */
import type { NewEvent } from '@mycelium/component/core'

/** Reports of different nodes that are at most this far apart may tell of the same thing. */
const SAME_WITHIN_MS = 60_000
/** Such an occurrence is never used again, and a daemon may repeat its report after a restart. */
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/

/** An event as full nodes keep it. */
export interface NetworkEvent extends NewEvent {
  /** A random id, which all copies of the event share. */
  readonly id: string
  /** When it happened, in ms since 1970, by the clock of `node`. */
  readonly at: number
  /** The node that has reported it. */
  readonly node: string
}

interface Group {
  event: NetworkEvent
  readonly reporters: Set<string>
}

/** Sorts events by time, drops copies, and joins the reports that tell of the same thing. */
export function mergeEvents(events: readonly NetworkEvent[]): NetworkEvent[] {
  const unique = new Map(events.map((event) => [`${event.node} ${event.id}`, event]))
  const groups: Group[] = []
  const newest = new Map<string, Group>()
  for (const event of [...unique.values()].sort((one, other) => one.at - other.at)) {
    const key = JSON.stringify([event.subject, event.occurrence])
    const group = newest.get(key)
    if (group && belongsTo(group, event)) {
      group.event = joined(group.event, event)
      group.reporters.add(event.node)
    } else {
      const begun = { event, reporters: new Set([event.node]) }
      groups.push(begun)
      newest.set(key, begun)
    }
  }
  return groups.map(({ event }) => event)
}

/** Returns the sentences that tell of an event. A client may wait through several silences. */
export function describeEvent({ type, message, waitedMs }: NewEvent): string {
  if (waitedMs === undefined) return message
  const waited = waitedMs < 100 ? `${Math.round(waitedMs)} ms` : `${(waitedMs / 1e3).toFixed(1)} s`
  // The new holder of an address counts from when it noticed, which may be its own start.
  return `${message} The silence lasted ${type === 'address.answers' ? 'at least ' : ''}${waited}.`
}

function belongsTo({ event: first, reporters }: Group, event: NetworkEvent): boolean {
  if (event.type !== first.type) return false
  if (UUID.test(event.occurrence ?? '')) return true
  if (event.at - first.at > SAME_WITHIN_MS) return false
  return event.occurrence !== undefined || !reporters.has(event.node)
}

/** Keeps the longest wait. The report without a wait comes from the actor, and says more. */
function joined(first: NetworkEvent, later: NetworkEvent): NetworkEvent {
  const waits = [first, later].flatMap(({ waitedMs }) => waitedMs ?? [])
  if (waits.length === 0) return first
  const { message, stepsMs } = later.waitedMs === undefined ? later : first
  return { ...first, message, ...(stepsMs && { stepsMs }), waitedMs: Math.max(...waits) }
}
