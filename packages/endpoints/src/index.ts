/**
 * Endpoints give a service one stable local address and balance load over its healthy instances.
 * Connections are carried as streams over channels, which survive the loss of their links. A failed
 * request is retried once on another instance if that is safe.
 *
 * @packageDocumentation
 */
export { createEndpoint } from './endpoint.ts'
export type { Endpoint, EndpointDeps, EndpointStats } from './endpoint.ts'
export type { EndpointAddress, EndpointInit, FailurePolicy } from './endpoint-config.ts'
export type { Instance, InstanceView, Strategy } from './core/instance-table.ts'
export { serveInstances } from './instance-server.ts'
export type {
  InstanceServer,
  InstanceServerDeps,
  InstanceServerInit,
  ServiceTarget,
} from './instance-server.ts'
export { cutOff, joinStreams } from '@mycelium/interface/streams'
export { listenOn } from './listener.ts'
export { createServiceClient, type ServiceClient } from './service-client.ts'
export type { StreamPacer } from './mux-stream.ts'
export { acceptStreams, openStreams } from './stream-multiplexer.ts'
export type {
  MultiplexedStream,
  MultiplexerInit,
  StreamMultiplexer,
  StreamOpener,
  StreamRefusal,
  StreamRequest,
} from './stream-multiplexer.ts'
export {
  EndpointClosedError,
  EndpointFullError,
  EndpointListenError,
  InstanceTimeoutError,
  type ListenErrorOptions,
  NoInstanceError,
  StreamFrameError,
  StreamRefusedError,
  StreamResetError,
} from './errors.ts'
