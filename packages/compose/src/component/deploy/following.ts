/** Keeps the delegation by which a followed project acts for whoever has set `--follow`. */
import { delegate, endDelegation } from '@mycelium/access/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'
import type { Following } from '../schemas/git.ts'

/** True if an earlier release has set it, so that it knows its person only by name. */
export const lacksDelegation = (following: Following | undefined): following is Following =>
  following?.setBy !== undefined && !following.isDelegated

/**
 * Sets or ends what a project follows, and its delegation. The caller holds the project's lock.
 * The delegation belongs to the key of `call.actor`, and without one to the name in `setBy`.
 */
export async function setFollowing(
  context: Context,
  record: ProjectRecord,
  wanted: Following | undefined,
  call: Call,
): Promise<void> {
  let following = wanted
  if (wanted?.setBy !== undefined) {
    const caller = { name: wanted.setBy, keyHash: call.actor?.keyHash ?? '' }
    await delegate(context, { id: wanted.id, purpose: purposeOf(record) }, caller, call)
    following = { ...wanted, isDelegated: true }
  } else await endFollowing(context, record, call)
  await context.records.change(record, () => ({ following }), call)
}

/** Ends the delegation of a project, if it has one. */
export async function endFollowing(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<void> {
  if (record.following?.isDelegated) await endDelegation(context, purposeOf(record), call)
}

const purposeOf = ({ name }: ProjectRecord): string => `follow.${name}`
