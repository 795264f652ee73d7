/**
 * Reads a Compose project, and applies it to a Docker engine over any stream.
 *
 * @packageDocumentation
 */
export type { ServiceStatus } from './core/service-status.ts'
export type { CopySource, DataPath } from './core/copy-plan.ts'
export type { HttpsRequest } from './core/https/plan-site.ts'
export type { CertificateKind } from './core/https/proxy-scripts.ts'
export type { HttpsChoice, HttpsRoute, HttpsSetting, HttpsSite } from './core/https/site.ts'
export type { ProxyCertificates } from './engine/proxy.ts'
export type { Restarts } from './core/restarts.ts'
export type { DiskUsage, ProjectRoom, ProjectUsage } from './core/usage.ts'
export type { OutputPiece } from './core/engine-output.ts'
export { rollsBackOnFailure } from './core/failure-action.ts'
export type { ProjectChanges } from './engine/apply.ts'
export type { CopyInRequest, CopyOutRequest } from './engine/copy.ts'
export type { FileEntry, FileListing, RemoveRequest } from './engine/data-files.ts'
export type { ConnectEngine } from './engine/engine-api.ts'
export type { ExecRequest, Execution, TerminalSize } from './engine/exec.ts'
export type { ProjectFingerprint } from './engine/fingerprint.ts'
export type { LeftData } from './engine/left-data.ts'
export type { LogLine, LogsRequest } from './engine/logs.ts'
export type { ImageCheck, NewerImage, UpdatePolicy } from './engine/newer-images.ts'
export type { OneOffRequest } from './engine/one-off.ts'
export type { DeployedFiles } from './engine/originals.ts'
export type { PortConnection } from './engine/serial.ts'
export type { ProjectVolume } from './engine/volumes.ts'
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
export type { BridgeChange } from './engine/networks.ts'
export type { Remark } from './core/read/outline.ts'
/** @deprecated Use `Remark`. */
export type { Remark as Finding } from './core/read/outline.ts'
export type { ShareLocation, ShareProtocol } from './core/shares/share-location.ts'
export type { KnownShare, ShareMount, ShareUse } from './core/shares/share-mount.ts'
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
} from './core/project-source.ts'
