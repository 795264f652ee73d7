/**
 * Byzantine fault tolerant (BFT) consensus and verified computation: an ordered log of decisions,
 * results that several peers compute independently, evidence that anyone can verify, and the trust
 * derived from it.
 *
 * @packageDocumentation
 */
export { CONSENSUS_MESSAGE_BYTES, MEMBERS_MAX } from './constants.ts'
export type { DecisionCertificate, Header, Proven, Roster, Vote } from './core/certificate.ts'
export type { Change, ChangeEntry, Entry } from './core/entry.ts'
export type { LastState, Lineage, LogGenesis } from './core/lineage.ts'
export { decodeMemberChange, encodeMemberChange, MEMBERS_KEY } from './core/members.ts'
export type { MemberChange, Seat } from './core/members.ts'
export type { Signed } from './core/signed.ts'
export { identityScoreOf, TRUST_PREFERRED } from './core/trust.ts'
export type { Standing, TrustCause } from './core/trust.ts'
export {
  checkDecisionCertificate,
  checkDossier,
  checkEvidence,
  checkLineage,
  checkResultCertificate,
  createSeat,
  decodeDecisionCertificate,
  decodeDossier,
  decodeLineage,
  decodeLogGenesis,
  decodeResultCertificate,
  decodeSeat,
  encodeDecisionCertificate,
  encodeDossier,
  encodeLineage,
  encodeLogGenesis,
  encodeResultCertificate,
  encodeSeat,
  evidenceIdOf,
  findEquivocations,
  foundLog,
} from './documents.ts'
export type { Dossier, FoundLogInit } from './documents.ts'
export {
  ConsensusBusyError,
  ConsensusClosedError,
  DivergedError,
  ExpiredError,
  MalformedError,
  RejectedError,
  SupersededError,
  UnprovenError,
  VoteFolderError,
} from './errors.ts'
export type { StoredRecord, VoteStore } from './vote-store.ts'
export type { Hash } from './wire.ts'
export type { VerifiedResult } from './core/results/asker.ts'
export type { ProvenResult, ResultCertificate, Sealed } from './core/results/certificate.ts'
export type { Commitment, OfSpec, Opening, Seal, Spec, Task } from './core/results/documents.ts'
export type { ResultEvidence } from './core/results/evidence.ts'
export { NoResultError, type WorkerOutcome } from './errors.ts'
export { createVerifier } from './verifier.ts'
export type {
  Libp2pKey,
  OneWayTransport,
  PeerArguments,
  Verifier,
  VerifierDeps,
  VerifierEvents,
  VerifyOptions,
} from './verifier-types.ts'
export { consensus } from './service/consensus-service.ts'
export {
  peerTransport,
  type PeerTransport,
  type PeerTransportInit,
} from './service/peer-transport.ts'
export type { HostComponents, PeerAddress } from './service/host.ts'
export type {
  CommandContext,
  ConsensusService,
  ConsensusServiceEvents,
  ConsensusServiceInit,
  ConsensusServiceStatus,
  Receipt,
  StateChange,
} from './service/service-types.ts'
export { createConsensus } from './create-consensus.ts'
export type {
  Consensus,
  ConsensusDeps,
  ConsensusEvents,
  ConsensusInit,
  ConsensusStatus,
  DecideOptions,
  Decision,
  DecisionsOptions,
  FinalOptions,
  PendingChange,
  Proposal,
  TrustPoint,
} from './consensus-types.ts'
export { decodeEvidence, encodeEvidence, type Evidence } from './core/evidence.ts'
export { openVoteFolder, type VoteFolder } from './vote-folder.ts'
