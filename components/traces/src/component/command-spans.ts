import { AsyncLocalStorage } from 'node:async_hooks'
import { codeOf, type CommandTracer, type TracedCommand } from '@mycelium/component'
import {
  type Context,
  defaultTextMapGetter,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  type Tracer,
} from '@opentelemetry/api'
import { W3CTraceContextPropagator } from '@opentelemetry/core'

/** Makes a span of each command of a user, and of each command that it calls. */
export class CommandSpans implements CommandTracer {
  readonly #tracer: Tracer
  readonly #current = new AsyncLocalStorage<Span>()
  readonly #propagator = new W3CTraceContextPropagator()

  constructor(tracer: Tracer) {
    this.#tracer = tracer
  }

  async trace<Result>(command: TracedCommand, work: () => Promise<Result>): Promise<Result> {
    const parent = this.#parentOf(command)
    if (parent === undefined) return await work()
    const fields = Object.entries(command.fields)
    const options = {
      kind: command.request ? SpanKind.SERVER : SpanKind.INTERNAL,
      attributes: Object.fromEntries(fields.map(([key, value]) => [`mycelium.${key}`, value])),
    }
    const span = this.#tracer.startSpan(command.name, options, parent)
    try {
      return await this.#current.run(span, work)
    } catch (error) {
      // The message of an error may repeat secret input.
      span.setAttribute('error.type', codeOf(error)).setStatus({ code: SpanStatusCode.ERROR })
      throw error
    } finally {
      span.end()
    }
  }

  /** Returns nothing for background work, which may have been started by a command long ago. */
  #parentOf({ request }: TracedCommand): Context | undefined {
    if (request) return this.#propagator.extract(ROOT_CONTEXT, request, defaultTextMapGetter)
    const caller = this.#current.getStore()
    return caller?.isRecording() ? trace.setSpan(ROOT_CONTEXT, caller) : undefined
  }
}
