import type { OpenContent, ProjectSource } from '../core/project-source.ts'
import type { ServiceStatus } from '../core/service-status.ts'
import { EngineUnreachableError } from '../errors.ts'
import { apply, preview, type ProjectChanges } from './apply.ts'
import { listServices, watchServices } from './containers.ts'
import { type ConnectEngine, EngineApi, EngineConnections } from './engine-api.ts'
import { exec, type ExecRequest, type Execution } from './exec.ts'
import { switchServices, update } from './lifecycle.ts'
import { type LogLine, logs, type LogsRequest } from './logs.ts'

export interface ProjectEngineDeps {
  readonly connect: ConnectEngine
}

export interface EngineOptions {
  /** The only bound on time: a pull or a wait for health takes as long as it takes. */
  readonly signal?: AbortSignal | undefined
}

export interface ProgressOptions extends EngineOptions {
  readonly onProgress?: ((line: string) => void) | undefined
}

/**
 * The one project of a guest's engine. Of `apply`, `update`, `restart`, `stop` and `start` one runs
 * at a time: the newest, from whichever process, ends the one before. The rest may run beside them.
 */
export interface ProjectEngine {
  ping(options?: EngineOptions): Promise<void>
  /** What `apply` would do, as far as can be told without pulling. */
  preview(source: ProjectSource, options?: EngineOptions): Promise<ProjectChanges>
  /**
   * Resolves when all services are started, also those that were stopped, and that is durable.
   * Wherever it is cut off, the next one finishes it.
   */
  apply(
    source: ProjectSource,
    options: ProgressOptions & { readonly open: OpenContent },
  ): Promise<ProjectChanges>
  services(options?: EngineOptions): Promise<ServiceStatus[]>
  /** At once and after each change; a slow reader gets the newest. Ends only by throwing. */
  watch(options?: EngineOptions): AsyncIterable<ServiceStatus[]>
  /** In order for each container. A slow reader makes the engine wait. */
  logs(request?: LogsRequest & EngineOptions): AsyncIterable<LogLine>
  exec(request: ExecRequest & EngineOptions): Promise<Execution>
  /** No `services` mean all, as for `stop` and `start`. */
  restart(services: readonly string[], options?: EngineOptions): Promise<void>
  /** They stay stopped through boots. */
  stop(services: readonly string[], options?: EngineOptions): Promise<void>
  /** With what they depend on. */
  start(services: readonly string[], options?: EngineOptions): Promise<void>
  /** Pulls again what came from a registry, and replaces the services whose image is new. */
  update(options?: ProgressOptions): Promise<{ changes: string[] }>
  /** Ends all operations and connections. The project runs on. */
  close(): void
}

export function createProjectEngine({ connect }: ProjectEngineDeps): ProjectEngine {
  const connections = new EngineConnections(connect)
  const closed = new AbortController()
  const whole = new EngineApi(connections, closed.signal)
  const api = ({ signal }: EngineOptions = {}): EngineApi => (signal ? whole.until(signal) : whole)
  const progress = ({ onProgress = () => {} }: ProgressOptions = {}) => onProgress
  return {
    ping: async (options) => void (await api(options).call('GET /_ping')),
    preview: (source, options) => preview(api(options), source),
    apply: (source, options) =>
      apply(api(options), { source, open: options.open, onProgress: progress(options) }),
    services: (options) => listServices(api(options)),
    watch: (options) => watchServices(api(options)),
    logs: (request = {}) => logs(api(request), request),
    exec: (request) => exec(api(request), request),
    restart: (services, options) => switchServices(api(options), 'restart', services),
    stop: (services, options) => switchServices(api(options), 'stop', services),
    start: (services, options) => switchServices(api(options), 'start', services),
    update: (options) => update(api(options), progress(options)),
    close() {
      closed.abort(new EngineUnreachableError('its client is closed'))
      connections.destroy()
    },
  }
}
