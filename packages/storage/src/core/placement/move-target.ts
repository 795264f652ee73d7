/** Judges the replicas that a move from another engine fills, before the source is erased. */
import type { NodeId } from '@mycelium/interface'
import type { CopyRecord } from '../record.ts'

/** A move does not trade a redundant source for one disk, unless only one replica was placed. */
const REDUNDANT = 2

export interface MoveTarget {
  /** `stuck` means that too few replicas can catch up. */
  readonly state: 'complete' | 'catching-up' | 'stuck'
  /** The nodes whose replicas are unreachable, full or failed. */
  readonly lost: readonly NodeId[]
}

export interface MoveTargetInit {
  /** The number of replicas that the volume and the policy require. */
  readonly least: number
  readonly isReached: (node: NodeId) => boolean
  /** False if a full or failed disk is only known from an earlier attempt, and may work by now. */
  readonly wereDisksTried: boolean
}

export function checkMoveTarget(
  copies: readonly Pick<CopyRecord, 'node' | 'state'>[],
  { least, isReached, wereDisksTried }: MoveTargetInit,
): MoveTarget {
  const needed = Math.min(copies.length, Math.max(least, REDUNDANT))
  const able = copies.filter(
    ({ node, state }) => isReached(node) && !(wereDisksTried && ['full', 'failed'].includes(state)),
  )
  const inSync = able.filter(({ state }) => state === 'in-sync').length
  const lost = copies.filter((copy) => !able.includes(copy)).map(({ node }) => node)
  if (inSync === 0 || able.length < needed) return { state: 'stuck', lost }
  return { state: inSync >= needed ? 'complete' : 'catching-up', lost }
}
