import { hrTimeToMilliseconds } from '@opentelemetry/core'
import {
  type IdGenerator,
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace'
import { expect, it } from 'vitest'
import { traceEvent } from '../../src/component/event-spans.ts'
import { traceOfEvent } from '../../src/index.ts'

it('the reports of a host and of a gateway make one trace', () => {
  const exporter = new InMemorySpanExporter()
  const spanProcessors = [new SimpleSpanProcessor({ exporter })]
  const tracerWith = (idGenerator?: IdGenerator) =>
    new TracerProvider({ spanProcessors, ...(idGenerator && { idGenerator }) }).getTracer('test')
  const deps = { network: 'garden', tracerWith }
  const event = { type: 'vm.takeover', subject: 'web', occurrence: '7', message: '' }
  const now = Date.now()
  traceEvent(deps, { ...event, stepsMs: { lease: 30, load: 10 } }, now)
  traceEvent(deps, { ...event, waitedMs: 400 }, now + 5)
  traceEvent(deps, { ...event, occurrence: undefined, waitedMs: 1 }, now)
  const spans = exporter.getFinishedSpans()
  const { traceId, spanId } = traceOfEvent('garden', event)
  expect(
    spans.map(({ name, startTime, endTime, parentSpanContext }) => [
      name,
      ...[startTime, endTime].map((time) => hrTimeToMilliseconds(time) - now),
      parentSpanContext?.spanId,
    ]),
  ).toEqual([
    ['load', -10, 0, spanId],
    ['lease', -40, -10, spanId],
    ['vm.takeover', -40, 0, undefined],
    ['clients wait', -395, 5, spanId],
  ])
  expect(spans[2]?.spanContext().spanId).toBe(spanId)
  expect(new Set(spans.map((span) => span.spanContext().traceId))).toEqual(new Set([traceId]))
})
