/**
 * Reads a Compose project, and applies it to a Docker engine over any stream.
 *
 * @packageDocumentation
 */
export type { ServiceStatus } from './core/status/service-status.ts'
export type { CopySource, DataPath } from './core/data/copy-plan.ts'
export type { HttpsRequest } from './core/https/plan-site.ts'
export type { CertificateKind } from './core/https/proxy-layout.ts'
export type { HttpsChoice, HttpsRoute, HttpsSetting, HttpsSite } from './core/model/site.ts'
export type { ProxyCertificates } from './engine/apply/proxy.ts'
export type { Restarts } from './core/status/restarts.ts'
export type { DiskUsage, ProjectRoom, ProjectUsage } from './core/status/usage.ts'
export type { OutputPiece } from './core/engine-api/engine-output.ts'
export { rollsBackOnFailure } from './core/status/failure-action.ts'
export type { ProjectChanges } from './engine/apply/apply.ts'
export type { CopyInRequest, CopyOutRequest } from './engine/data/copy.ts'
export type { FileEntry, FileListing, RemoveRequest } from './engine/data/data-files.ts'
export type { ConnectEngine } from './engine/api/engine-api.ts'
export type { ExecRequest, Execution, TerminalSize } from './engine/streams/exec.ts'
export type { ProjectFingerprint } from './engine/apply/fingerprint.ts'
export type { LeftData } from './engine/apply/left-data.ts'
export type { LogLine, LogsRequest } from './engine/streams/logs.ts'
export type { ImageCheck, NewerImage, UpdatePolicy } from './engine/apply/newer-images.ts'
export type { OneOffRequest } from './engine/streams/one-off.ts'
export type { DeployedFiles } from './engine/apply/originals.ts'
export type { PortConnection } from './engine/streams/serial.ts'
export type { ProjectVolume } from './engine/resources/volumes.ts'
export {
  createProjectEngine,
  type EngineOptions,
  type ProgressOptions,
  type ProjectDocument,
  type ProjectEngine,
  type ProjectEngineDeps,
} from './engine/project-engine.ts'
export {
  ComposeFailedError,
  CopyIncompleteError,
  DataRefusedError,
  EngineRefusedError,
  EngineUnreachableError,
  NoEarlierVersionError,
  NoServiceError,
  PasswordMissingError,
  ProjectRefusedError,
} from './errors.ts'
export type { BridgeChange } from './engine/resources/networks.ts'
export type { Remark } from './core/model/outline.ts'
/** @deprecated Use `Remark`. */
export type { Remark as Finding } from './core/model/outline.ts'
export type { ShareLocation, ShareProtocol } from './core/model/share-location.ts'
export type { KnownShare, ShareMount, ShareUse } from './core/model/share-mount.ts'
export type { ReadProjectInit } from './read/read-init.ts'
export { type ReadProject, readProject } from './read/read-project.ts'
export {
  type ComposeModel,
  type ComposeMount,
  type ComposePort,
  type ComposeResource,
  type ComposeService,
  HOST_VARIABLE,
  type HostDirectory,
  type ImageArchive,
  type OpenContent,
  type OriginalFile,
  type ProjectContent,
  type ProjectFile,
  type ProjectLogin,
  type ProjectPort,
  type ProjectSource,
  type RegistrySettings,
  type WantedPassword,
} from './core/model/project-source.ts'
