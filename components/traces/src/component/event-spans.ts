import type { NewEvent } from '@mycelium/component/core'
import { ROOT_CONTEXT, trace, TraceFlags, type Tracer } from '@opentelemetry/api'
import type { IdGenerator } from '@opentelemetry/sdk-trace'
import { traceOfEvent } from '../trace-of-event.ts'

export interface EventSpansDeps {
  readonly network: string
  /** Returns a tracer, whose ids are random unless they are given. */
  readonly tracerWith: (ids?: IdGenerator) => Tracer
}

/**
 * Makes the spans of an event that has just ended. The node that reports its steps makes the root
 * span, and each node that reports a wait adds a child.
 */
export function traceEvent(
  { network, tracerWith }: EventSpansDeps,
  event: NewEvent,
  unixMs: number,
): void {
  const { type, subject, occurrence, stepsMs = {}, waitedMs } = event
  if (occurrence === undefined) return
  const ids = traceOfEvent(network, event)
  const attributes = { 'mycelium.name': subject }
  const root = trace.setSpanContext(ROOT_CONTEXT, { ...ids, traceFlags: TraceFlags.SAMPLED })
  const addChild = (name: string, startTime: number, ms: number): void =>
    tracerWith()
      .startSpan(name, { startTime, attributes }, root)
      .end(startTime + ms)
  if (waitedMs !== undefined) addChild('clients wait', unixMs - waitedMs, waitedMs)
  const steps = Object.entries(stepsMs)
  if (steps.length === 0) return
  let startTime = unixMs
  for (const [name, ms] of steps.toReversed()) addChild(name, (startTime -= ms), ms)
  tracerWith({ generateTraceId: () => ids.traceId, generateSpanId: () => ids.spanId })
    .startSpan(type, { startTime, attributes }, ROOT_CONTEXT)
    .end(unixMs)
}
