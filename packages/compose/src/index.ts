/**
 * Reads a Compose project, and applies it to a Docker engine that is reached by any stream.
 *
 * @packageDocumentation
 */
export type { ServiceStatus } from './core/service-status.ts'
