import type { DataPath } from '../core/data/copy-plan.ts'
import type { OpenContent, ProjectSource } from '../core/model/project-source.ts'
import type { ServiceStatus } from '../core/status/service-status.ts'
import type { ProjectRoom, ProjectUsage } from '../core/status/usage.ts'
import { EngineUnreachableError } from '../errors.ts'
import { apply, preview, type ProjectChanges } from './apply/apply.ts'
import { awaitHealthy } from './apply/await-healthy.ts'
import { copyIn, type CopyInRequest, copyOut, type CopyOutRequest } from './data/copy.ts'
import { type FileListing, listFiles, removeFiles, type RemoveRequest } from './data/data-files.ts'
import { type ConnectEngine, EngineApi, EngineConnections, parseAnswer } from './api/engine-api.ts'
import { exec, type ExecRequest, type Execution } from './streams/exec.ts'
import { fingerprintOf, type ProjectFingerprint } from './apply/fingerprint.ts'
import { failing } from './resources/images.ts'
import { withJob } from './api/job.ts'
import { type LeftData, wouldLeave } from './apply/left-data.ts'
import { switchServices } from './apply/lifecycle.ts'
import { type LogLine, logs, type LogsRequest } from './streams/logs.ts'
import { type BridgeChange, prepareBridge } from './resources/networks.ts'
import {
  checkImages,
  fetchNewer,
  type ImageCheck,
  type NewerImage,
  type UpdatePolicy,
  unmarkedServices,
  updatePolicyOf,
  usedImageIds,
} from './apply/newer-images.ts'
import { readNotes, readOwn } from './api/notes.ts'
import { type OneOffRequest, withOneOff } from './streams/one-off.ts'
import { type PortConnection, withSerialPort } from './streams/serial.ts'
import { type DeployedFiles, deployedFilesOf } from './apply/originals.ts'
import { loadProxyImage, type ProxyCertificates, proxyCertificates } from './apply/proxy.ts'
import { previewRevert, revert } from './apply/revert.ts'
import { syncDisks } from './status/sync.ts'
import { update, useImages, wouldUpdate } from './apply/update.ts'
import { currentSource } from './apply/versions.ts'
import { listVolumes, type ProjectVolume, removeVolume } from './resources/volumes.ts'
import { servicesWithRestarts, watchServices } from './status/service-watch.ts'
import { Probe } from './status/probe.ts'
import { measureRoom, measureUsage } from './status/usage.ts'

export interface ProjectEngineDeps {
  readonly connect: ConnectEngine
}

export interface EngineOptions {
  /** Aborts the operation. There is no other timeout, even for pulls and health checks. */
  readonly signal?: AbortSignal | undefined
}

export interface ProgressOptions extends EngineOptions {
  readonly onProgress?: ((line: string) => void) | undefined
}

/** What a caller keeps on the guest's disk, where only root can read it. */
export type ProjectDocument = 'order' | 'deploy-log'

/**
 * Manages the single project of a guest's Docker engine. Only one of `apply`, `update`, `revert`,
 * `restart`, `stop` and `start` runs at a time: the newest call, from any process, aborts the
 * previous one. The other methods may run concurrently.
 */
export interface ProjectEngine {
  ping(options?: EngineOptions): Promise<void>
  /** Reports what `apply` would do, as far as is known without pulling. */
  preview(source: ProjectSource, options?: EngineOptions): Promise<ProjectChanges>
  /** Returns the places with data that services mount now, and would not after `apply`. */
  wouldLeave(source: ProjectSource, options?: EngineOptions): Promise<LeftData[]>
  /**
   * Deploys the project. Resolves when all services, including stopped ones, are started and the
   * result is durable. If it is interrupted at any point, the next call completes it. With
   * `replacesFailure`, a later `revert` passes over the version that runs now.
   */
  apply(
    source: ProjectSource,
    options: ProgressOptions & {
      readonly open: OpenContent
      readonly replacesFailure?: boolean | undefined
    },
  ): Promise<ProjectChanges>
  /**
   * Stores another subnet for the default bridge if it overlaps `reservedSubnets`. The guest must
   * then reboot. Resolves with undefined if there is no overlap.
   */
  prepareBridge(source: ProjectSource, options?: EngineOptions): Promise<BridgeChange | undefined>
  services(options?: EngineOptions): Promise<ServiceStatus[]>
  /** Measures the use of disk and memory. It starts a small container, which ends by itself. */
  usage(options?: EngineOptions): Promise<ProjectUsage>
  /** Measures only the disks and checks the shares, which costs less than `usage`. */
  room(options?: EngineOptions): Promise<ProjectRoom>
  /**
   * Yields at once and after each change. A slow reader gets the newest. It ends only by throwing.
   */
  watch(options?: EngineOptions): AsyncIterable<ServiceStatus[]>
  /**
   * Streams log lines, in order per container. A slow reader applies backpressure to the engine.
   */
  logs(request?: LogsRequest & EngineOptions): AsyncIterable<LogLine>
  exec(request: ExecRequest & EngineOptions): Promise<Execution>
  /**
   * Runs a command in a new container with the image, volumes and environment of a service, which
   * need not run. The container is removed after `work`, or when the connection ends.
   */
  withOneOff<T>(
    request: OneOffRequest & EngineOptions,
    work: (execution: Execution) => Promise<T>,
  ): Promise<T>
  /** Reads a file or directory as a tar archive. A slow `write` applies backpressure. */
  copyOut(request: CopyOutRequest & EngineOptions): Promise<void>
  /** Unpacks a tar archive by the rules of `docker cp`, and resolves when it is durable. */
  copyIn(request: CopyInRequest & EngineOptions): Promise<void>
  /** Lists a directory, or one file, in a volume or a bind mount. */
  listFiles(request: DataPath & EngineOptions): Promise<FileListing>
  /** Removes a file or directory from a volume or a bind mount. A mount itself is emptied. */
  removeFiles(request: RemoveRequest & EngineOptions): Promise<void>
  /** Lists all volumes, including those that no service uses. Measuring them reads the disk. */
  volumes(options?: EngineOptions): Promise<ProjectVolume[]>
  /** Deletes a volume that no container uses, and returns its full name. */
  removeVolume(name: string, options?: EngineOptions): Promise<string>
  /** Returns the generated and the given passwords that the guest has recorded, by variable. */
  passwords(options?: EngineOptions): Promise<Readonly<Record<string, string>>>
  /** Returns the texts of the last version that was applied completely. */
  deployedFiles(options?: EngineOptions): Promise<DeployedFiles>
  /** Replaces a JSON document atomically and durably. Like `apply`, it aborts an earlier writer. */
  saveDocument(name: ProjectDocument, value: object, options?: EngineOptions): Promise<void>
  /** Returns undefined if there is no such document. */
  readDocument(name: ProjectDocument, options?: EngineOptions): Promise<unknown>
  /** Returns the certificates of the proxy that a source with `https` has. */
  certificates(options?: EngineOptions): ProxyCertificates
  /** Loads the newest image of that proxy. The next `update` replaces its container. */
  renewProxy(options?: ProgressOptions): Promise<void>
  /** Restarts services. An empty list means all, as for `stop` and `start`. */
  restart(services: readonly string[], options?: EngineOptions): Promise<void>
  /** Stops services. They stay stopped across reboots. */
  stop(services: readonly string[], options?: EngineOptions): Promise<void>
  /** Starts services and their dependencies. */
  start(services: readonly string[], options?: EngineOptions): Promise<void>
  /**
   * Pulls the registry images again, and replaces the services whose image has changed, and a proxy
   * that another release has configured differently. `replacesFailure` acts as in `apply`.
   */
  update(
    options?: ProgressOptions & { readonly replacesFailure?: boolean | undefined },
  ): Promise<{ changes: string[] }>
  /**
   * Downloads what `update` would pull, and resolves with true if that would change a service. Tags
   * and containers stay as they are. With `policy`, only images with that pull policy are pulled.
   */
  wouldUpdate(options?: ProgressOptions & { readonly policy?: 'always' }): Promise<boolean>
  /** Asks the registries which images have another digest under their tag. It pulls nothing. */
  checkImages(
    options?: EngineOptions & {
      /** Is called before the first request to Docker Hub, and may throw to end the check. */
      readonly admitHub?: () => void
    },
  ): Promise<ImageCheck>
  /** Returns the services without a label of Watchtower, if another one has `enable=true`. */
  unmarkedServices(options?: EngineOptions): Promise<string[]>
  /** Returns the ids of the images that the project's containers have. */
  usedImageIds(options?: EngineOptions): Promise<string[]>
  /** Pulls a newer image and returns its id, unless its services have that. No tag moves. */
  fetchNewer(image: NewerImage, options?: ProgressOptions): Promise<string | undefined>
  /** Like `update`, with images that the guest has, whose ids are given by service. */
  useImages(ids: Readonly<Record<string, string>>, options?: ProgressOptions): Promise<void>
  /** Runs `work` with a connection to one of the guest's serial ports. */
  withSerialPort(
    port: number,
    work: (connection: PortConnection) => Promise<void>,
    options?: EngineOptions,
  ): Promise<void>
  /** Reads `failure_action` and `monitor` of all services. */
  updatePolicy(options?: EngineOptions): Promise<UpdatePolicy>
  /** Returns digests whose comparison with earlier ones shows how far a change has got. */
  fingerprint(options?: EngineOptions): Promise<ProjectFingerprint>
  /**
   * Waits until each service with `failure_action: rollback` is healthy or has failed, and resolves
   * with a line for each that has failed. One without a health check must run for `monitor`.
   */
  awaitHealthy(options?: ProgressOptions): Promise<string[]>
  /** Reports what `revert` would do, and rejects where it would. */
  previewRevert(options?: EngineOptions): Promise<{ changes: string[] }>
  /**
   * Returns model, environment, uploaded files and images to what ran before the last `apply` or
   * `update` that changed something, and keeps all data. If it is interrupted or fails, the next
   * call completes it. Otherwise the next call undoes it, unless it has undone a failed change.
   *
   * Rejects with `ERR_COMPOSE_NO_EARLIER_VERSION` if the guest keeps no such version.
   */
  revert(options?: ProgressOptions): Promise<{ changes: string[] }>
  /** Flushes the guest's disk, as before a snapshot. It does not disturb other operations. */
  sync(options?: EngineOptions): Promise<void>
  /** Aborts all operations and closes all connections. The project keeps running. */
  close(): void
}

/** Creates a {@link ProjectEngine} for the Docker engine that `connect` reaches. */
export function createProjectEngine({ connect }: ProjectEngineDeps): ProjectEngine {
  const connections = new EngineConnections(connect)
  const closed = new AbortController()
  const whole = new EngineApi(connections, closed.signal)
  const api = ({ signal }: EngineOptions = {}): EngineApi => (signal ? whole.until(signal) : whole)
  const probe = new Probe(whole)
  const progress = ({ onProgress = () => {} }: ProgressOptions = {}) => onProgress
  return {
    ping: async (options) => void (await api(options).call('GET /_ping')),
    preview: (source, options) => preview(api(options), source),
    wouldLeave: (source, options) => wouldLeave(api(options), source),
    apply: (source, options) =>
      apply(api(options), { ...options, source, onProgress: progress(options) }),
    prepareBridge: (source, options) => prepareBridge(api(options), source),
    services: (options) => servicesWithRestarts(api(options)),
    usage: (options) => measureUsage(api(options), probe),
    room: (options) => measureRoom(api(options), probe),
    watch: (options) => watchServices(api(options)),
    logs: (request = {}) => logs(api(request), request),
    exec: (request) => exec(api(request), request),
    withOneOff: (request, work) => withOneOff(api(request), request, work),
    copyOut: (request) => copyOut(api(request), request),
    copyIn: (request) => copyIn(api(request), request),
    listFiles: (request) => listFiles(api(request), request),
    removeFiles: (request) => removeFiles(api(request), request),
    volumes: (options) => listVolumes(api(options)),
    removeVolume: (name, options) => removeVolume(api(options), name),
    passwords: async (options) => (await readNotes(api(options))).passwords,
    deployedFiles: async (options) =>
      deployedFilesOf(await currentSource(api(options), await readNotes(api(options)))),
    saveDocument: (name, value, options) =>
      withJob(api(options), 'writes', (job) => job.save({ [name]: JSON.stringify(value) })).catch(
        failing('the project cannot be applied'),
      ),
    readDocument: async (name, options) => {
      const text = await readOwn(api(options), name)
      return text === undefined ? undefined : parseAnswer(text)
    },
    certificates: (options) => proxyCertificates(api(options)),
    renewProxy: (options) =>
      loadProxyImage(api(options), { onProgress: progress(options), renew: true }),
    restart: (services, options) => switchServices(api(options), 'restart', services),
    stop: (services, options) => switchServices(api(options), 'stop', services),
    start: (services, options) => switchServices(api(options), 'start', services),
    update: (options) => update(api(options), progress(options), options?.replacesFailure),
    wouldUpdate: (options) => wouldUpdate(api(options), progress(options), options?.policy),
    checkImages: (options) => checkImages(api(options), options?.admitHub),
    unmarkedServices: (options) => unmarkedServices(api(options)),
    usedImageIds: (options) => usedImageIds(api(options)),
    fetchNewer: (image, options) => fetchNewer(api(options), image, progress(options)),
    useImages: (ids, options) => useImages(api(options), ids, progress(options)),
    withSerialPort: (port, work, options) => withSerialPort(api(options), port, work),
    updatePolicy: (options) => updatePolicyOf(api(options)),
    fingerprint: (options) => fingerprintOf(api(options)),
    awaitHealthy: (options) => awaitHealthy(api(options), progress(options)),
    previewRevert: (options) => previewRevert(api(options)),
    revert: (options) => revert(api(options), progress(options)),
    sync: (options) => syncDisks(api(options), probe),
    close() {
      closed.abort(new EngineUnreachableError('its client is closed'))
      connections.destroy()
    },
  }
}
