/**
 * The code with which a node runs components and their commands. A component needs none of it.
 *
 * @packageDocumentation
 */
export { checkNames, COMPONENT_NAME } from './host/check-names.ts'
export { checkedCommand, type NodeCommand, type OwnedCommand } from './host/checked-command.ts'
export { ComponentHost } from './host/component-host.ts'
export type { ComponentSlot } from './host/component-slot.ts'
export {
  DirectoryGuard,
  type DirectoryGuardDeps,
  type DirectoryGuardInit,
} from './host/directory-guard.ts'
export { EventFeed } from './host/event-feed.ts'
export { type Dispatcher, execute, type ExecuteOptions, screen } from './host/execute.ts'
export { hookOf, type NodeServices, servicesFor } from './host/keyed.ts'
export { METRICS_TYPE, renderMetrics } from './host/metrics.ts'
export { LINGER_MS } from './host/reconciler.ts'
export { secretsComponent } from './secrets/component.ts'
export { RefusalAudit, type RefusalAuditDeps } from './toolkit/refusal-audit.ts'
export { exitCodeOf, explainWith, messageWithRemedy } from './host/failures.ts'
export { COMPONENT_PATH } from './admin/routes.ts'
export {
  type AdminDeps,
  type AdminServer,
  BODY_BYTES_MAX,
  callerCommands,
  type RemoteDeps,
  serveRemote,
  startAdminServer,
} from './admin/server.ts'
export { CONVERSATIONS_MAX } from './admin/stream-limit.ts'
export { openApiDocument } from './admin/openapi.ts'
