/**
 * The ids of the traces that nodes make from events. The component that sends traces is in
 * `@mycelium/traces/component`.
 *
 * @packageDocumentation
 */
export { type TraceIds, traceOfEvent } from './trace-of-event.ts'
