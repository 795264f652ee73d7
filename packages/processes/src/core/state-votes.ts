/**
 * The votes of the replicas on snapshots and on the exit. They are part of the replicated state.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { Claim, Command, ProcessExit } from './log-entry.ts'

/** The most votes and findings that are kept. Replicas that restart vote again. */
export const VOTES_MAX = 16

/** A replica whose program has differed from two others. */
export interface Outvoted {
  readonly node: NodeId
  readonly run: number
  readonly atMs: UnixMs
  readonly subject: 'output' | 'state' | 'exit'
}

/** A snapshot that two replicas have stored. */
export interface Checkpoint {
  readonly position: number
  readonly blob: string
  readonly sizeBytes: number
}

export interface Vote extends Claim {
  readonly node: NodeId
  /** The name of the snapshot, which has its hash, or the exit code. */
  readonly value: string
}

export interface StateVotes {
  checkpoint: Checkpoint | undefined
  /** The position of the snapshot that was requested and is not confirmed yet. */
  pendingPosition: number | undefined
  snapshotVotes: readonly Vote[]
  exit: (ProcessExit & { readonly position: number }) | undefined
  exitVotes: readonly Vote[]
  /** The latest finding about each node. */
  outvoted: readonly Outvoted[]
}

interface Origin {
  readonly from: NodeId
  readonly atMs: UnixMs
}

/** Counts a snapshot. The second equal one becomes the checkpoint, and outvotes all others. */
export function countSnapshot(
  votes: StateVotes,
  { run, position, blob, sizeBytes }: Extract<Command, { type: 'captured' }>,
  { from, atMs }: Origin,
): void {
  if (position !== votes.pendingPosition && position !== votes.checkpoint?.position) return
  const vote = { node: from, run, position, value: blob }
  if (position === votes.pendingPosition && isSeconded(votes.snapshotVotes, vote)) {
    votes.checkpoint = { position, blob, sizeBytes }
    votes.pendingPosition = undefined
  }
  const { position: confirmed = 0, blob: right } = votes.checkpoint ?? {}
  const counted = withVote(votes.snapshotVotes, vote).filter((one) => one.position >= confirmed)
  const wrong = counted.filter((one) => one.position === confirmed && one.value !== right)
  votes.snapshotVotes = counted.filter((one) => !wrong.includes(one))
  for (const one of wrong) outvote(votes, { ...one, atMs, subject: 'state' })
  judgeExits(votes, atMs)
}

/** Counts an exit. The second equal one ends the process. */
export function countExit(
  votes: StateVotes,
  { run, position, code, trap }: Extract<Command, { type: 'exited' }>,
  { from, atMs }: Origin,
): void {
  const vote = { node: from, run, position, value: String(code) }
  if (isSeconded(votes.exitVotes, vote)) votes.exit ??= { code, trap, position }
  votes.exitVotes = withVote(votes.exitVotes, vote)
  judgeExits(votes, atMs)
}

/** Outvotes each exit that differs from the confirmed one, or that two replicas have outlived. */
function judgeExits(votes: StateVotes, atMs: UnixMs): void {
  const { exit, checkpoint } = votes
  const wrong = votes.exitVotes.filter(({ position, value }) =>
    exit
      ? position !== exit.position || value !== String(exit.code)
      : position < (checkpoint?.position ?? 0),
  )
  votes.exitVotes = votes.exitVotes.filter((one) => !wrong.includes(one))
  for (const one of wrong) outvote(votes, { ...one, atMs, subject: 'exit' })
}

/** Records a finding, unless that run of the program has one. */
export function outvote(votes: StateVotes, { node, run, atMs, subject }: Outvoted): void {
  if (votes.outvoted.some((one) => one.node === node && one.run === run)) return
  const others = votes.outvoted.filter((one) => one.node !== node)
  votes.outvoted = [...others, { node, run, atMs, subject }].slice(-VOTES_MAX)
}

export function hasVote(votes: readonly Vote[], vote: Omit<Vote, 'value'>): boolean {
  return votes.some(
    ({ node, run, position }) =>
      node === vote.node && run === vote.run && position === vote.position,
  )
}

function withVote(votes: readonly Vote[], vote: Vote): readonly Vote[] {
  return hasVote(votes, vote) ? votes : [...votes, vote].slice(-VOTES_MAX)
}

function isSeconded(votes: readonly Vote[], { node, position, value }: Vote): boolean {
  return votes.some((one) => one.node !== node && one.position === position && one.value === value)
}
