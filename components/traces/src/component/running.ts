import { hostname } from 'node:os'
import {
  codeOf,
  implement,
  type NodeContext,
  type RunningComponent,
  TRACER_HOOK,
} from '@mycelium/component'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http'
import { resourceFromAttributes } from '@opentelemetry/resources'
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace'
import { CommandSpans } from './command-spans.ts'
import { type EventSpansDeps, traceEvent } from './event-spans.ts'
import { FINDINGS } from './findings.ts'
import type { TracesConfig } from './settings.ts'

/** How long spans are collected before they are sent, and how many may wait. More are dropped. */
const BATCH = { scheduledDelayMillis: 1_000, maxQueueSize: 2_048 } as const
/** How long one batch may take. It also bounds the wait of a daemon that stops. */
const EXPORT_MS_MAX = 3_000
const ATTRIBUTE_CHARS_MAX = 256

export function createTraces(
  context: NodeContext,
  { otlpEndpoint }: TracesConfig,
): RunningComponent {
  const { membership, history, clock, version } = context
  const { id: network = '', name } = membership.status().network ?? {}
  let failure: string | undefined
  const exporter = createExporter(otlpEndpoint, (why) => (failure = why))
  const processor = new BatchSpanProcessor({ exporter, ...BATCH })
  const options = {
    resource: resourceFromAttributes({
      'service.name': 'mycelium',
      'service.namespace': name,
      'service.instance.id': membership.node,
      'service.version': version,
      'host.name': hostname(),
    }),
    spanProcessors: [processor],
    spanLimits: { attributeValueLengthLimit: ATTRIBUTE_CHARS_MAX },
  }
  const tracerWith: EventSpansDeps['tracerWith'] = (idGenerator) =>
    new TracerProvider({ ...options, ...(idGenerator && { idGenerator }) }).getTracer('mycelium')
  const unfollow = history?.follow((one) =>
    traceEvent({ network, tracerWith }, one, clock.unixMs()),
  )
  return {
    handlers: {},
    hooks: [implement(TRACER_HOOK, new CommandSpans(tracerWith()))],
    isBusy: () => true,
    findings: ({ isPoll }) =>
      isPoll || failure === undefined
        ? []
        : [FINDINGS['traces-lost']({ endpoint: otlpEndpoint, failure })],
    [Symbol.asyncDispose]: async () => {
      unfollow?.()
      await processor.shutdown()
    },
  }
}

/** @param exported - is told after each batch why it has failed, if it has */
function createExporter(
  endpoint: string,
  exported: (failure: string | undefined) => void,
): SpanExporter {
  const url = `${endpoint.replace(/\/(?:v1\/traces\/?)?$/, '')}/v1/traces`
  const otlp = new OTLPTraceExporter({ url, timeoutMillis: EXPORT_MS_MAX })
  return {
    export: (spans, done) =>
      otlp.export(spans, (result) => {
        exported(result.error && (result.error.message || codeOf(result.error)))
        done(result)
      }),
    shutdown: () => otlp.shutdown(),
  }
}
