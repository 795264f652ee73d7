/**
 * The protocol between a node and its web page.
 *
 * @packageDocumentation
 */
export { type CommandLine, HEARTBEAT_MS, type StreamInput } from './wire.ts'
