/**
 * The contract between a node and its subsystems.
 *
 * @packageDocumentation
 */
export type { Advice } from './cli/advice.ts'
export {
  type Call,
  CallClient,
  type CallHandler,
  type CallMessage,
  type CallPipe,
  serveCalls,
} from './toolkit/call-channel.ts'
export type { Act, Action, AddCommand, CommandContext } from './cli/context.ts'
export { isAnswering } from '@mycelium/interface/net'
export { ask, askCommand, type AskOptions, type HttpAnswer } from './client/ask.ts'
export { type Client, type ClientInit, clientOf, type Offline } from './client/client.ts'
export {
  type LearnedNames,
  NAMES_HEADER,
  NAMES_IN_HEADER_MAX,
  onLearnedNames,
} from './client/learned-names.ts'
export {
  ADDRESSES_HEADER,
  API_HOST_NAME,
  isRemote,
  onStaleAnswer,
  STALE_HEADER,
} from './client/remote-target.ts'
export { readAddresses, saveGivenAddresses } from './client/context-addresses.ts'
export { ADDRESSES_MAX, type Login, loginSchema, readContext } from './client/context-file.ts'
export { EXIT_CODE_STATUSES, type Failure, RemoteError } from './commands/remote-error.ts'
export { type ClientRequest, onRequest } from './client/requests.ts'
export type {
  Authority,
  CommandSpec,
  CommandSpecs,
  Conversation,
  Handler,
  HandlerOptions,
  Handlers,
  InputOf,
  OptionsOf,
  ResultOf,
  Where,
} from './commands/command-spec.ts'
export {
  base64,
  name,
  nameOfNode,
  namespaceName,
  NODE_TYPES,
  nodeId,
  nodeLabel,
  nodeLabels,
  nodeName,
  nodeNameOrId,
  type NodeTypeName,
  nothing,
  placementRules,
  ruleTerm,
  unixSeconds,
} from './commands/command-values.ts'
export {
  type Departure,
  type DrainHooks,
  type DrainState,
  type Duty,
  isDrained,
  type Loss,
  type Maintenance,
} from './services/departure.ts'
export {
  OLD_PROCESSES_SERVICE,
  type Renewal,
  type RenewalHook,
  type RenewalInit,
} from './services/renewal.ts'
export {
  type HaltOrder,
  joinProgress,
  SHUTDOWN_PHASES,
  type ShutdownHook,
  type ShutdownPhase,
  type ShutdownProgress,
  type ShutdownStep,
} from './services/shutdown.ts'
export type { CommandTracer, TracedCommand } from './services/command-tracer.ts'
export { checkReleases, findEarlierMember } from './toolkit/check-releases.ts'
export { requirePrograms } from './machine/programs.ts'
export { isFullNode, requireFullNode } from './toolkit/full-node.ts'
export { diskFault, type DiskFaultKind, isDiskFault } from './toolkit/disk-faults.ts'
export { examine, type Examined } from './commands/complaint.ts'
export {
  type Component,
  type CreateComponent,
  defineComponent,
  type DevInit,
  type DevPart,
  type KeyedComponent,
  type Providing,
  type SetupOffer,
  type Standalone,
  type OfflinePart,
  type StatusPart,
  type SupportInit,
  type Words,
} from './contract/component.ts'
export type {
  Configuration,
  NetworkSettings,
  SettingsEffect,
  SettingsTry,
  SettingValues,
} from './services/configuration.ts'
export {
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_NOT_READY,
  EXIT_OK,
  EXIT_SIGNAL_BASE,
  EXIT_USAGE,
  PARENT_POLL_MS,
} from './constants.ts'
export type { AccessRule, AccessTarget, Role } from './core/access-rule.ts'
export type { EventFields, EventWords } from './core/event-words.ts'
export { defineFindings, type Finding, type FindingKind, type Findings } from './core/findings.ts'
export type { History, NewEvent } from './core/history.ts'
export type { ServiceReport, ServiceState } from './core/survey.ts'
export type { Metric } from './core/metric.ts'
export type { NodeNames } from './core/node-names.ts'
export type { NodeLabels } from './core/placement-rules.ts'
export type {
  Forecast,
  Move,
  MovePlan,
  Mover,
  Placer,
  PlannedMove,
  Shortfall,
} from './core/placer.ts'
export type { Ports, PortUse } from './core/ports.ts'
export type { TryLedger, TryOutcome } from './core/tries.ts'
export {
  AlreadyRunningError,
  codeOf,
  ConflictError,
  type EndCause,
  EndedError,
  ExistsError,
  ForbiddenError,
  NoAnswerError,
  NotReadyError,
  NotRunningError,
  ShutDownError,
  SilentError,
  UsageError,
} from './errors.ts'
export {
  type MemberStatus,
  NODE_COMMANDS,
  type NodeCommands,
  type NodeStatus,
} from './commands/node-commands.ts'
export type {
  Directory,
  KnownOffer,
  Links,
  MeshControl,
  NodeContext,
  NodeDescription,
  Offer,
  OfflineContext,
  SharedState,
  StateService,
  Workload,
} from './contract/node-context.ts'
export type {
  Actor,
  ActorOptions,
  Admission,
  Authenticate,
  CallAs,
  RemoteCall,
  RemoteCaller,
  ServeCommands,
} from './commands/remote-caller.ts'
export { acquireLock, type Lock, type LockDeps, type LockOptions } from './machine/lock.ts'
export {
  type Directories,
  directoriesOf,
  type DirectoryUse,
  type NamedDirectory,
} from './services/directories.ts'
export { isReachable } from './toolkit/reachability.ts'
export { makeOwnFolder, sweepOwnFolders, SWEPT_MAX } from './machine/own-folder.ts'
export {
  KUBERNETES_DROP_IN_PATH,
  type Paths,
  type PathsInit,
  REBOOT_UNIT,
  rebootRequestIn,
  resolvePaths,
  SOCKET_BYTES_MAX,
  socketIn,
  systemPaths,
} from './machine/paths.ts'
export { PortError } from './machine/port-error.ts'
export {
  ReconcileLoop,
  type ReconcileLoopDeps,
  type ReconcileLoopInit,
} from './toolkit/reconcile-loop.ts'
export { RefusalAudit, type RefusalAuditDeps } from './toolkit/refusal-audit.ts'
export { relay, type RelayInit } from './toolkit/relay.ts'
export type {
  CommandOutline,
  ComponentLoader,
  ComponentOutline,
  LoadedComponent,
  Supplier,
} from './services/component-loader.ts'
export type {
  Release,
  ReleaseLedger,
  Releases,
  ReleaseTry,
  StoredFormats,
  TrustedKeys,
} from './services/releases.ts'
export { mayWriteFormat, offersOfFormats } from './toolkit/later-formats.ts'
export { explainError, firstOf, NEEDS_FULL_NODE, type RemedyOf, withRemedy } from './remedy.ts'
export type {
  Check,
  ComponentStatus,
  Fault,
  RunningComponent,
} from './contract/running-component.ts'
export {
  type Caller,
  callerOf,
  implement,
  type Implementation,
  LINKS_SERVICE,
  type ServiceKey,
  type ServicesOf,
  STATE_SERVICE,
} from './contract/service-key.ts'
export type {} from './keys/deprecated.ts'
export {
  type DiscoveredNode,
  type Discovery,
  DISCOVERY_HOOK,
  HEADLINE_HOOK,
  JUDGE_HOOK,
  MAINTENANCE_HOOK,
  type Management,
  MANAGEMENT_HOOK,
  type MemberPromotion,
  type Naming,
  NAMING_HOOK,
  type Promotions,
  PROMOTIONS_HOOK,
  SITES_HOOK,
  STANDALONE_HOOK,
  SUPPLIER_HOOK,
  TRACER_HOOK,
} from './keys/hooks.ts'
export {
  CONFIGURATION_SERVICE,
  DECLARED_SECRETS_SERVICE,
  FORMER_KEY_SERVICE,
  HALT_SERVICE,
  LOADER_SERVICE,
  PROGRAM_SERVICE,
  RELEASES_SERVICE,
  REMOTE_COMMANDS_SERVICE,
  STALLS_SERVICE,
  type WithConfiguration,
  type WithDeclaredSecrets,
  type WithFormerKey,
  type WithHalt,
  type WithLoader,
  type WithProgram,
  type WithReleases,
  type WithRemoteCommands,
  type WithStalls,
} from './keys/node-services.ts'
export { Secret } from './cli/secret.ts'
export {
  type ConfigOf,
  type Configured,
  type Settings,
  type SettingsShape,
  type Sharing,
  textList,
  wholeNumber,
  yesOrNo,
} from './contract/settings.ts'
export { readStateFile, writeStateFile } from './machine/state-file.ts'
export type {
  Approval,
  ApprovalSubject,
  Computation,
  Compute,
  FinalOptions,
  FinalResult,
  Judge,
  Standing,
  Trust,
} from './services/trust.ts'
export type { HeavyJob, HeavyWork } from './core/heavy-work.ts'
