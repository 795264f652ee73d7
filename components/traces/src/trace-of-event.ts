import { hash } from 'node:crypto'

/** The ids of a trace and of its root span, in hexadecimal (W3C Trace Context, section 3.2). */
export interface TraceIds {
  readonly traceId: string
  readonly spanId: string
}

/** Returns the ids that all nodes of a network use for one occurrence of an event. */
export function traceOfEvent(
  network: string,
  event: {
    readonly type: string
    readonly subject: string
    readonly occurrence?: string | undefined
  },
): TraceIds {
  const digest = hash(
    'sha256',
    JSON.stringify([network, event.type, event.subject, event.occurrence]),
  )
  return { traceId: digest.slice(0, 32), spanId: digest.slice(32, 48) }
}
