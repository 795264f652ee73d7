/**
 * A known Raft bug, as a source patch. Each is applied alone, and the simulation must find it. Bugs
 * too rare for 200 seeds are covered by the transcripts and unit tests.
 */
export interface KnownBug {
  readonly name: string
  /** The path below `src/`. */
  readonly file: string
  /** The correct text, which must occur exactly once. */
  readonly right: string
  readonly wrong: string
  /** A seed that finds the bug. */
  readonly seed: number
  /** A second patch, without which the first has no effect. */
  readonly also?: { readonly right: string; readonly wrong: string }
}

export const KNOWN_BUGS: readonly KnownBug[] = [
  {
    name: 'the vote is not persisted',
    seed: 1,
    file: 'core/raw-node.ts',
    right: '...(isHardNew && { hardState }),',
    wrong: '...(isHardNew && { hardState: { ...hardState, vote: undefined } }),',
  },
  {
    name: 'a vote is given twice in a term',
    seed: 1,
    file: 'core/raft.ts',
    right: 'const isGranted = mayVote &&',
    wrong: 'const isGranted = (mayVote || type === "vote") &&',
  },
  {
    name: 'a candidate asks before its term is durable',
    seed: 1,
    file: 'core/raft.ts',
    right: "else this.sendAfterPersist({ type: 'vote', ...request })",
    wrong: "else this.send({ type: 'vote', ...request })",
  },
  {
    name: 'a vote for a log that is not up to date',
    seed: 1,
    file: 'core/raft.ts',
    right: 'mayVote && this.log.isUpToDate(last)',
    wrong: 'mayVote',
  },
  {
    name: 'an entry of an older term is committed by counting',
    seed: 2,
    file: 'core/leader.ts',
    right: 'raft.log.maybeCommit({ term: raft.term, index })',
    wrong: 'raft.log.maybeCommit({ term: raft.log.term(index) ?? 0, index })',
  },
  {
    name: 'acknowledged before it is durable',
    seed: 1,
    file: 'core/follower.ts',
    right: "if (last !== undefined) return raft.sendAfterPersist({ type: 'append-response'",
    wrong: "if (last !== undefined) return raft.send({ type: 'append-response'",
  },
  {
    name: 'a leader counts its own entries before they are durable',
    seed: 1,
    file: 'core/leader.ts',
    right: '  log.append(entries)\n',
    wrong: '  log.append(entries)\n  raft.progress.get(raft.id)?.acknowledged(log.lastIndex)\n',
  },
  {
    name: 'a late append cuts off what was acknowledged',
    seed: 5,
    file: 'core/log.ts',
    right: 'entries.find((entry) => !this.has(entry))',
    wrong: 'entries.find((entry) => entry.index > this.committed)',
  },
  {
    name: 'a heartbeat commits what the leader has not compared',
    seed: 1,
    file: 'core/leader.ts',
    right: 'const commit = Math.min(progress.match, raft.log.committed)',
    wrong: 'const { committed: commit } = raft.log',
  },
  {
    name: 'a read without a round of heartbeats',
    seed: 2,
    file: 'core/leader.ts',
    right: "if (isAlone || (raft.config.reads === 'lease' && holdsLease(raft)))",
    wrong: 'if (isAlone || raft.term > 0)',
  },
  {
    name: 'a read before the leader has committed in its term',
    seed: 2,
    file: 'core/leader.ts',
    right: 'const hasOwnCommit = log.term(log.committed) === raft.term',
    wrong: 'const hasOwnCommit = log.committed > 0',
  },
  {
    name: 'a lease without a majority that answers',
    seed: 29,
    file: 'core/leader.ts',
    right: 'return begun !== undefined && raft.ticks - begun <= leaseTicks',
    wrong: 'return leaseTicks > 0 || begun === 0',
  },
  {
    name: 'a lease that does not end when leadership is handed over',
    seed: 22,
    file: 'core/leader.ts',
    right: 'if (raft.hasHandedOver) return false',
    wrong: 'if (raft.ticks < 0) return false',
  },
  {
    name: 'a lease counts from when heartbeats were answered, not from when they left',
    seed: 29,
    file: 'core/leader.ts',
    right: 'const begun = raft.rounds.tickOf(confirmedRound(raft))',
    wrong: `const begun = committedIndex(raft.membership, (id) =>
    id === raft.id ? raft.ticks : (raft.progress.get(id)?.heardAt ?? -1_000))`,
    also: {
      right: '  progress.isPausedBySend = false\n',
      wrong: '  progress.isPausedBySend = false\n  progress.heardAt = raft.ticks\n',
    },
  },
  {
    name: 'reads are kept when leadership is lost, and answered in a later term',
    seed: 2,
    file: 'core/raft.ts',
    right: '    this.reads = new ReadQueue()\n',
    wrong: '',
  },
  {
    name: 'a snapshot goes backwards',
    seed: 35,
    file: 'core/follower.ts',
    right: '  if (id.index <= log.committed) return false\n',
    wrong: '',
    also: {
      right: '  if (log.has(id)) {',
      wrong: '  if (log.has(id) && log.committed < id.index) {',
    },
  },
  {
    name: 'a change of several voters at once without a joint configuration',
    seed: 105,
    file: 'core/membership.ts',
    right: "transition === 'auto' && changes.length <= 1",
    wrong: "transition === 'auto'",
    also: { right: 'new Set(differences).size > 1', wrong: 'new Set(differences).size > 9' },
  },
  {
    name: 'a second change before the first is applied',
    seed: 2,
    file: 'core/leader.ts',
    right: 'if (raft.pendingChangeIndex > raft.log.applied) {',
    wrong: 'if (raft.pendingChangeIndex > raft.log.lastIndex) {',
  },
  {
    name: 'a joint configuration in which only the new half commits',
    seed: 12,
    file: 'core/quorum.ts',
    right: 'Math.min(majorityIndex(incoming, acknowledged), majorityIndex(outgoing, acknowledged))',
    wrong: 'Math.min(majorityIndex(incoming, acknowledged), outgoing.size + Infinity)',
  },
  {
    name: 'a snapshot older than the change that adds its receiver is refused',
    seed: 9,
    file: 'core/follower.ts',
    right: '  if (id.index <= log.committed) return false\n',
    wrong: `  if (id.index <= log.committed) return false
  if (!configOf(membership).incoming.has(raft.id)) return false
`,
  },
  {
    name: 'what a Ready promises leaves before it is durable',
    seed: 8,
    file: 'core/write-queue.ts',
    right: 'const job = { ready, isDone: false }',
    wrong: 'const job = { ready, isDone: true }',
  },
  {
    name: 'a read is answered before what it must see is applied',
    seed: 4,
    file: 'core/read-rounds.ts',
    right: 'filter((one) => one.index <= index)',
    wrong: 'filter((one) => one.index <= index + 1_000_000)',
  },
  {
    name: 'a round answers reads that came after it began',
    seed: 2,
    file: 'core/read-rounds.ts',
    right: 'this.#asked[0].round <= round',
    wrong: 'this.#asked[0].round <= round + 1',
  },
  {
    name: 'a proposal is called lost when only the leader is',
    seed: 2,
    file: 'core/proposal-queue.ts',
    right: "for (const { settle } of lost) settle({ kind: 'unknown' })",
    wrong: `for (const { settle } of lost) {
      settle({ kind: 'dropped', error: new ProposalDroppedError('no-leader') })
    }`,
  },
  {
    name: 'a captured state is looked at later',
    seed: 6,
    file: 'core/snapshots.ts',
    right: 'this.#measured(startEagerly(machine.capture()))',
    wrong: 'this.#measured(machine.capture())',
  },
  {
    name: 'a snapshot is sent under the name of an older one',
    seed: 3,
    file: 'core/snapshots.ts',
    right: 'const snapshot = { id, membership, data: NO_DATA }',
    wrong: 'const snapshot = { ...message.snapshot, data: NO_DATA }',
  },
  {
    name: 'what is committed still counts as uncommitted, until the log is full',
    seed: 1,
    file: 'core/leader.ts',
    right: 'raft.uncommittedBytes = Math.max(0, raft.uncommittedBytes - payloadBytes(entries))',
    wrong: 'raft.uncommittedBytes = Math.max(raft.uncommittedBytes, payloadBytes([]))',
  },
  {
    name: 'entries are taken without a look at the one before them',
    seed: 18,
    file: 'core/log.ts',
    right: 'if (!this.has(previous)) return undefined',
    wrong: 'if (previous.index > this.lastIndex) return undefined',
  },
  {
    name: 'a restart goes back by a term',
    seed: 1,
    file: 'core/log-recovery.ts',
    right: 'const hardState = { ...found.hardState, commit }',
    wrong: `const lower = Math.max(1, found.hardState.term - 1)
  const hardState = { ...found.hardState, term: lower, commit }`,
  },
  {
    name: 'a proposal is appended twice',
    seed: 1,
    file: 'core/leader.ts',
    right: '  const entries = proposals.map((proposal, at): Entry =>',
    wrong: `  const isOne = proposals.length === 1 && proposals[0]?.kind === 'normal'
  const twice = isOne ? [...proposals, ...proposals] : proposals
  const entries = twice.map((proposal, at): Entry =>`,
  },
  {
    name: 'a member passes over an entry that others apply',
    seed: 2,
    file: 'core/applier.ts',
    right: 'const result = entry.data.byteLength > 0 ?',
    wrong:
      'const result = entry.data.byteLength > 0 && (this.#deps.node.id !== "b" || index % 7 > 0) ?',
  },
  {
    name: 'a leader whose disk hangs does not hand over',
    seed: 12,
    file: 'core/disk-watch.ts',
    right: "if (node.role === 'leader') this.#handOver()",
    wrong: '',
  },
]
