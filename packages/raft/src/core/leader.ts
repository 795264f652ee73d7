/** The leader's logic: proposals, replication, reads and membership changes. */
import { InvariantError, MembershipChangeError, ProposalDroppedError } from '../errors.ts'
import { changed, type Config, isJoint, isLeave, membersOf } from './membership.ts'
import type { Progress } from './progress.ts'
import { committedIndex, voteResult } from './quorum.ts'
import type { Raft } from './raft.ts'
import type { PendingRead } from './reads.ts'
import { bytesOf } from './storage.ts'
import type { Entry, MembershipChange, Message, MessageOf, Proposal, RaftId } from './types.ts'

// ---- proposals

/**
 * Appends proposals and replicates them. If this throws, none of them is in the log.
 * @throws {ProposalDroppedError}
 * @throws {MembershipChangeError}
 */
export function proposeAsLeader(raft: Raft, proposals: readonly Proposal[]): void {
  if (!raft.progress.has(raft.id)) throw new ProposalDroppedError('not-a-member')
  if (raft.transferee !== undefined) throw new ProposalDroppedError('transferring')
  const changes = proposals.filter((proposal) => proposal.kind === 'change')
  if (changes.length > 1) throw new RangeError('proposals must hold one change of membership')
  for (const { change } of changes) checkChange(raft, change)
  if (!appendProposals(raft, proposals)) throw new ProposalDroppedError('log-full')
  // Further membership changes are rejected until this one is applied.
  const first = raft.log.lastIndex - proposals.length + 1
  const at = proposals.findIndex(({ kind }) => kind === 'change')
  if (at >= 0) raft.pendingChangeIndex = first + at
  broadcastAppends(raft)
}

/** Checks that no other change is pending (section 4.1) and that this one is valid now. */
function checkChange(raft: Raft, change: MembershipChange): void {
  if (raft.pendingChangeIndex > raft.log.applied) {
    throw new MembershipChangeError('change must wait: another is not applied yet')
  }
  if (isJoint(raft.membership) && !isLeave(change)) {
    throw new MembershipChangeError('change must wait: a joint configuration is active')
  }
  changed(raft.membership, change)
}

/** Appends to the local log only. Returns false if too many bytes are uncommitted. */
export function appendProposals(raft: Raft, proposals: readonly Proposal[]): boolean {
  const { log, term } = raft
  const first = log.lastIndex + 1
  const entries = proposals.map((proposal, at): Entry => ({ ...proposal, term, index: first + at }))
  const bytes = payloadBytes(entries)
  const { uncommittedBytes } = raft
  // Empty proposals always pass, and so does an oversized one if nothing is uncommitted.
  const isTooMuch = uncommittedBytes + bytes > raft.config.uncommittedBytesMax
  if (uncommittedBytes > 0 && bytes > 0 && isTooMuch) return false
  raft.uncommittedBytes += bytes
  log.append(entries)
  // The leader counts toward the quorum like a follower: once the entries are durable.
  raft.sendAfterPersist({ type: 'append-response', to: raft.id, index: log.lastIndex })
  return true
}

/** Sums entry sizes without the fixed overhead, so a new leader's empty entry counts as zero. */
function payloadBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => {
    return sum + (entry.kind === 'normal' ? entry.data.byteLength : bytesOf(entry))
  }, 0)
}

/** Releases the uncommitted-bytes budget of entries that were handed out as committed. */
export function committedGivenOut(raft: Raft, entries: readonly Entry[]): void {
  raft.uncommittedBytes = Math.max(0, raft.uncommittedBytes - payloadBytes(entries))
}

// ---- replication

export function broadcastAppends(raft: Raft): void {
  for (const to of raft.progress.keys()) {
    if (to !== raft.id) sendAppend(raft, to, { evenIfEmpty: true })
  }
}

/** Sends the next append or a snapshot to a member. Returns false if nothing was sent. */
function sendAppend(
  raft: Raft,
  to: RaftId,
  { evenIfEmpty }: { readonly evenIfEmpty: boolean },
): boolean {
  const { log, config } = raft
  const progress = raft.progress.get(to)
  if (progress === undefined || progress.isPaused) return false
  const index = progress.next - 1
  const term = log.term(index)
  if (term === undefined || progress.next < log.firstIndex) return sendSnapshot(raft, to, progress)
  const mayCarry = progress.state !== 'replicate' || !progress.inflights.isFull
  const entries = mayCarry
    ? log.entries(progress.next, log.lastIndex + 1, config.appendBytesMax)
    : []
  if (entries.length === 0 && !evenIfEmpty) return false
  const { committed: commit } = log
  raft.send({ type: 'append', to, previous: { term, index }, entries, commit })
  const bytes = entries.reduce((sum, entry) => sum + bytesOf(entry), 0)
  progress.sent(entries.length, bytes)
  progress.sentCommit = commit
  return true
}

function sendSnapshot(raft: Raft, to: RaftId, progress: Progress): boolean {
  // Sending a snapshot to an unresponsive node would be wasted work.
  if (!progress.isActive) return false
  const snapshot = raft.log.snapshot()
  if (snapshot === undefined) return false
  if (snapshot.id.index === 0) throw new InvariantError('the snapshot to send is empty')
  progress.becomeSnapshot(snapshot.id.index)
  raft.send({ type: 'snapshot', to, snapshot })
  return true
}

/** Starts a new round of heartbeats. */
export function broadcastHeartbeats(raft: Raft): void {
  const round = raft.rounds.begin(raft.ticks)
  const own = raft.progress.get(raft.id)
  if (own !== undefined) own.round = round
  for (const [to, progress] of raft.progress) {
    if (to === raft.id) continue
    // Never commit beyond the follower's match index: it could not tell that it lacks entries.
    const commit = Math.min(progress.match, raft.log.committed)
    progress.sentCommit = Math.max(progress.sentCommit, commit)
    raft.send({ type: 'heartbeat', to, commit, round })
  }
}

/** Commits up to the last entry of this term that a majority has stored (section 3.6.2). */
function commit(raft: Raft): boolean {
  const index = committedIndex(raft.membership, (id) => raft.progress.get(id)?.match ?? 0)
  return Number.isFinite(index) && raft.log.maybeCommit({ term: raft.term, index })
}

/** Steps down unless a majority has been heard from since the last check. */
export function checkQuorum(raft: Raft): void {
  const heard = new Map<RaftId, boolean>()
  for (const [id, progress] of raft.progress) {
    heard.set(id, id === raft.id || progress.isActive)
    if (id !== raft.id) progress.isActive = false
  }
  if (voteResult(raft.membership, heard) !== 'won') raft.becomeFollower(raft.term, undefined)
}

// ---- messages

export function stepLeader(raft: Raft, message: Message): void {
  const progress = raft.progress.get(message.from)
  // Ignore messages from removed or unknown members.
  if (progress === undefined && message.from !== raft.id) return
  if (message.type === 'propose') return takeForwarded(raft, message)
  if (message.type === 'read-index') return takeRead(raft, message)
  if (progress === undefined) return
  switch (message.type) {
    case 'append-response':
      progress.isActive = true
      return message.rejected === undefined
        ? takeAcknowledgement(raft, message, progress)
        : takeRejection(raft, message, progress)
    case 'heartbeat-response':
      return takeHeartbeat(raft, message, progress)
    case 'transfer-leader':
      return transfer(raft, message.transferee)
    case 'append':
    case 'heartbeat':
    case 'snapshot':
    case 'timeout-now':
    case 'vote':
    case 'vote-response':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'read-index-response':
      return // These are left over from an election, or not meant for a leader.
  }
}

/** Handles forwarded proposals. A rejection is not reported, so the proposer must retry. */
function takeForwarded(raft: Raft, { proposals }: MessageOf<'propose'>): void {
  try {
    proposeAsLeader(raft, proposals)
  } catch (error) {
    const isRefusal =
      error instanceof ProposalDroppedError ||
      error instanceof MembershipChangeError ||
      error instanceof RangeError
    if (!isRefusal) throw error
  }
}

function takeRejection(
  raft: Raft,
  { from, index, rejected }: MessageOf<'append-response'>,
  progress: Progress,
): void {
  if (rejected === undefined) return
  // The follower has `rejected.term` there. Skip our entries of later terms: they cannot match.
  const hint = rejected.term > 0 ? raft.log.agreementBefore(rejected).index : rejected.index
  if (!progress.refused(index, hint)) return
  if (progress.state === 'replicate') progress.becomeProbe()
  sendAppend(raft, from, { evenIfEmpty: true })
}

function takeAcknowledgement(
  raft: Raft,
  { from, index }: MessageOf<'append-response'>,
  progress: Progress,
): void {
  const isProbed = progress.match === index && progress.state === 'probe'
  if (!progress.acknowledged(index) && !isProbed) return
  if (progress.state === 'probe') {
    progress.becomeReplicate()
  } else if (progress.state === 'snapshot') {
    // The log has the entries that it needs next, so the snapshot no longer matters.
    if (progress.match + 1 >= raft.log.firstIndex) {
      progress.becomeProbe()
      progress.becomeReplicate()
    }
  } else {
    progress.inflights.free(index)
  }
  if (commit(raft)) {
    answerEarlyReads(raft)
    broadcastAppends(raft)
  } else if (from !== raft.id && progress.canRaiseCommit(raft.log.committed)) {
    sendAppend(raft, from, { evenIfEmpty: true })
  }
  if (from === raft.id) return
  while (sendAppend(raft, from, { evenIfEmpty: false })) {
    // Send until the in-flight window is full.
  }
  if (from === raft.transferee && progress.match === raft.log.lastIndex) {
    handOver(raft, from)
  }
}

function takeHeartbeat(
  raft: Raft,
  { from, round }: MessageOf<'heartbeat-response'>,
  progress: Progress,
): void {
  progress.isActive = true
  progress.isPausedBySend = false
  if (progress.match < raft.log.lastIndex || progress.state === 'probe') {
    sendAppend(raft, from, { evenIfEmpty: true })
  }
  progress.round = Math.max(progress.round, Math.min(round, raft.rounds.last))
  for (const read of raft.reads.take(confirmedRound(raft))) answerRead(raft, read)
}

/** Returns the latest round of heartbeats that a majority has acknowledged. */
function confirmedRound(raft: Raft): number {
  return committedIndex(raft.membership, (id) => raft.progress.get(id)?.round ?? 0)
}

/** Handles `reportUnreachable`: recent appends may be lost, so probe the follower's log. */
export function peerUnreachable(raft: Raft, id: RaftId): void {
  const progress = raft.progress.get(id)
  if (raft.isLeader() && progress?.state === 'replicate') progress.becomeProbe()
}

/** Handles `reportSnapshot`. */
export function snapshotSent(raft: Raft, id: RaftId, isReceived: boolean): void {
  const progress = raft.progress.get(id)
  if (!raft.isLeader() || progress?.state !== 'snapshot') return
  if (!isReceived) progress.pendingSnapshot = 0
  progress.becomeProbe()
  // Pause: either its response is in flight, or the snapshot should not be resent at once.
  progress.isPausedBySend = true
}

/** Transfers leadership: catches the target up, then tells it to campaign (section 3.10). */
function transfer(raft: Raft, to: RaftId): void {
  const progress = raft.progress.get(to)
  if (progress === undefined || progress.isLearner || to === raft.id) return
  if (raft.transferee === to) return
  raft.transferee = to
  raft.electionElapsed = 0 // The transfer gets one election timeout.
  if (progress.match === raft.log.lastIndex) handOver(raft, to)
  else sendAppend(raft, to, { evenIfEmpty: true })
}

function handOver(raft: Raft, to: RaftId): void {
  // The message may arrive at any later time, and the votes it triggers ignore leases.
  raft.hasHandedOver = true
  raft.send({ type: 'timeout-now', to })
}

// ---- reads (section 6.4)

function takeRead(raft: Raft, message: MessageOf<'read-index'>): void {
  const { log, membership } = raft
  const hasOwnCommit = log.term(log.committed) === raft.term
  // A leader knows the commit index only after it has committed an entry of its own term.
  if (!hasOwnCommit) {
    if (raft.earlyReads.length < EARLY_READS_MAX) raft.earlyReads.push(message)
    return
  }
  const { context, from } = message
  const read = { context, index: log.committed, from }
  const { incoming } = membership
  const isAlone = !isJoint(membership) && incoming.size === 1 && incoming.has(raft.id)
  if (isAlone || (raft.config.reads === 'lease' && holdsLease(raft))) return answerRead(raft, read)
  if (raft.reads.count >= READS_MAX) return
  broadcastHeartbeats(raft)
  raft.reads.add({ ...read, round: raft.rounds.last })
}

/**
 * Returns true if a majority responded so recently that there can be no other leader yet. A
 * follower votes for nobody else for `electionTicks` of its own ticks after a heartbeat. The lease
 * is shorter: its first tick may follow at once, ours may have begun a tick ago, and a tenth is
 * reserved for clock drift.
 */
function holdsLease(raft: Raft): boolean {
  if (raft.hasHandedOver) return false
  const begun = raft.rounds.tickOf(confirmedRound(raft))
  const leaseTicks = Math.floor(((raft.config.electionTicks - 1) * 9) / 10) - 1
  return begun !== undefined && raft.ticks - begun <= leaseTicks
}

/** The maximum number of reads waiting for a term's first commit. More are dropped and retried. */
const EARLY_READS_MAX = 1_024
/** The maximum number of reads waiting for heartbeat responses. */
const READS_MAX = 4_096

function answerEarlyReads(raft: Raft): void {
  const { log } = raft
  if (log.term(log.committed) !== raft.term) return
  const early = raft.earlyReads
  raft.earlyReads = []
  for (const message of early) takeRead(raft, message)
}

function answerRead(raft: Raft, read: Omit<PendingRead, 'round'>): void {
  const { context, index, from: to } = read
  if (to === raft.id) raft.readStates.push({ index, context })
  else raft.send({ type: 'read-index-response', to, context, index })
}

// ---- membership

/** Puts a new configuration into effect. */
export function switchTo(raft: Raft, config: Config): void {
  raft.membership = config
  const old = raft.progress
  raft.progress = new Map()
  for (const id of membersOf(config)) {
    const isLearner = config.learners.has(id)
    const progress = old.get(id) ?? raft.newProgress(isLearner)
    if (!old.has(id)) {
      // A new member counts as active, so the leader does not step down before it can respond.
      progress.isActive = true
      // Resend the last entry, or it would hear nothing before the next heartbeat.
      progress.next = Math.max(1, raft.log.lastIndex)
    }
    progress.isLearner = isLearner
    raft.progress.set(id, progress)
  }
  if (!raft.isLeader()) return
  const own = raft.progress.get(raft.id)
  if (own === undefined || own.isLearner) {
    // The leader is no longer a voter, and staying would not commit its removal any faster.
    if (raft.config.stepsDownOnRemoval) raft.becomeFollower(raft.term, undefined)
    return
  }
  if (commit(raft)) {
    answerEarlyReads(raft)
    broadcastAppends(raft)
  } else {
    for (const to of raft.progress.keys()) {
      if (to !== raft.id) sendAppend(raft, to, { evenIfEmpty: false })
    }
  }
  const { transferee } = raft
  if (transferee !== undefined && !config.incoming.has(transferee)) raft.transferee = undefined
}

/** Proposes to leave an auto-leave joint configuration once the change is applied. */
export function leaveJointIfDue(raft: Raft): void {
  const { log, membership } = raft
  if (!raft.isLeader() || !membership.autoLeave || log.applied < raft.pendingChangeIndex) return
  const change: MembershipChange = { transition: 'auto', changes: [] }
  if (!appendProposals(raft, [{ kind: 'change', change }])) return
  raft.pendingChangeIndex = log.lastIndex
  broadcastAppends(raft)
}
