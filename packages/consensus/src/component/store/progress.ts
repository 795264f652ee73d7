/**
 * How far a node has applied the log. It is stored separately, so it applies before the log opens.
 */
import { join } from 'node:path'
import type { OfflineContext } from '@mycelium/component'
import { mandatedOf } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { HASH, type Hash, integer, list, NODE, oneOf, struct, text } from '../../wire.ts'
import { stateFolderOf, readHashedFile, writeHashedFile } from './files.ts'
import { DECIDED_STATE, type DecidedState } from '../decided-state.ts'

/** How many decisions are kept for `mycelium decisions`. */
export const DECIDED_MAX = 1_000

export interface Decided {
  readonly id: Hash
  readonly what: string
  readonly by: NodeId
  readonly height: number
  readonly at: UnixMs
}

export interface Progress {
  readonly log: Hash
  readonly height: number
  readonly decidedState: DecidedState
  /**
   * Whether a quorum policy has named this node. Policies from before its admission do not bind it,
   * because they would lock out the members from which it reads the log.
   */
  readonly isBound: boolean
  readonly decided: readonly Decided[]
}

export const PROGRESS = struct<Progress>({
  log: HASH,
  height: integer(),
  decidedState: DECIDED_STATE,
  isBound: oneOf(true, false),
  decided: list(
    struct<Decided>({ id: HASH, what: text(256), by: NODE, height: integer(), at: integer() }),
    DECIDED_MAX,
  ),
})

const pathOf = (context: OfflineContext): string => join(stateFolderOf(context), 'minutes')

/** Reads the progress, and makes the node enforce its quorum policy. */
export async function openProgress(context: OfflineContext): Promise<Progress | undefined> {
  const progress = await readHashedFile(pathOf(context), PROGRESS)
  if (progress?.isBound) await mandatedOf(context.membership).obey(progress.decidedState.mandate)
  return progress
}

/** Writes the progress, and makes the node enforce its quorum policy. */
export async function saveProgress(context: OfflineContext, next: Progress): Promise<Progress> {
  const { membership } = context
  const { mandate } = next.decidedState
  const isBound = next.isBound || (mandate?.members.includes(membership.node) ?? false)
  const progress = { ...next, isBound }
  await writeHashedFile(pathOf(context), PROGRESS, progress)
  if (isBound && mandate !== mandatedOf(membership).state.mandate)
    await mandatedOf(membership).obey(mandate)
  return progress
}
