/**
 * Channels between two processes: messages arrive exactly once and in order, with back-pressure,
 * over up to 16 links at once, through every gap that is shorter than the grace time. Between
 * machines over TLS 1.3, on one machine over unix sockets. Begin with {@link listen} and
 * {@link connect}.
 *
 * @packageDocumentation
 */
export type { Channel, Message } from './pinned/channel.ts'
export { loadOrCreateKey } from './pinned/key-file.ts'
export {
  type ChannelServer,
  connect,
  type ConnectOptions,
  listen,
  type ListenOptions,
} from './pinned/listen-connect.ts'
export type { ChannelInit, IdleKeepAliveRule } from './channel-config.ts'
export type { FramePacer } from './channel-link.ts'
export type { Strategy } from './core/link-scheduler.ts'
export type { LinkReport } from './core/session-types.ts'
export {
  FrameError,
  IntroductionError,
  KeyFileError,
  LinkProofError,
  type NotIntroducedCode,
  NotIntroducedError,
  PeerKeyError,
  SocketFolderError,
} from './errors.ts'
export { createNodeChannels } from './node-channels.ts'
export type {
  LinkTrust,
  NodeChannels,
  NodeChannelsDeps,
  NodeChannelsInit,
  NodeOpenOptions,
} from './node-types.ts'
export {
  dialLinkRelay,
  type LinkRelay,
  type LinkRelayDeps,
  type LinkRelayInit,
  startLinkRelay,
} from './outside-relay.ts'
export type { RendezvousPoint } from './rendezvous.ts'
export type { WebSocketsInit } from './link-listeners.ts'
export type { NodeKeys } from './link-peer.ts'
export type { TlsCredentials, TlsEngine } from './tls-sockets.ts'
export type {
  FailedPathStats,
  LinkedChannel,
  LinkedChannelEvents,
  LinkStats,
} from './linked-channel.ts'
export {
  certifyNodeKey,
  createNodeCertificate,
  DELEGATION_MS_MAX,
  delegateLinks,
  type DelegationInit,
  fingerprintOf,
  type NodeCertificate,
} from './self-signed-certificate.ts'
export type { TlsGuestsInit } from './tls-guests.ts'
export {
  type CertifiedTlsPeer,
  createTlsChannels,
  type TlsChannels,
  type TlsChannelsDeps,
  type TlsChannelsInit,
  type TlsPath,
  type TlsPeer,
} from './tls-channels.ts'
export {
  createUnixChannels,
  type UnixChannels,
  type UnixChannelsDeps,
  type UnixChannelsInit,
} from './unix-channels.ts'
export type { ProbeDetectorInit } from './core/probe-detector.ts'
export { ProbeLosses } from './core/probe-losses.ts'
export { type MachineInterfaces, spareAmong } from './spare-addresses.ts'
export { targetsElsewhere } from './probe-targets.ts'
export {
  type ProbeTarget,
  type MachineWatch,
  watchMachine,
  type WatchMachineDeps,
  type WatchMachineInit,
} from './watch-machine.ts'
export { buildCertificate, type CertificateInit } from './released-x509.ts'
