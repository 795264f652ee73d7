/** Brings the policies back after a recovery. They are in the decision log, which has no backup. */
import type { Finding } from '@mycelium/component'
import type { Context, Job } from './context.ts'
import { FINDINGS } from './findings.ts'
import type { Target } from './store.ts'

type Viewer = Pick<Context, 'membership'>

/** The decision log refuses the policy `membership` in a network with fewer full nodes. */
export const MEMBERSHIP_NODES_MIN = 4

/**
 * Returns the lost policies that can be proposed now. That must follow the restores, because
 * `volumes.copies` would refuse a volume on a single machine.
 */
export function duePolicies(
  { membership }: Viewer,
  { lostPolicies = {}, recovery }: Target,
): [name: string, value: string][] {
  if (recovery?.pending.length) return []
  const isSmall = (membership.status().network?.authorities.length ?? 0) < MEMBERSHIP_NODES_MIN
  return Object.entries(lostPolicies).filter(([name]) => name !== 'membership' || !isSmall)
}

/** Proposes the policies that are due, except those that were decided since. */
export async function proposePolicies(context: Context, target: Target, job: Job): Promise<void> {
  const { call, store, trust } = context
  // SAFETY: the decision log is no dependency of this package. Without it, no policy was saved.
  const propose = call as (name: string, input: object, options: object) => Promise<unknown>
  for (const [name, value] of duePolicies(context, target)) {
    // `trust.policy` does not know `membership`, and a record must never make a node vote it away.
    if (trust.policies?.()[name] === undefined)
      await propose('propose', { change: { type: 'policy', name, value } }, job)
    await store.changeTarget(
      ({ lostPolicies: { [name]: _, ...rest } = {} }) => ({ lostPolicies: rest }),
      job,
    )
  }
}

export const policyFindings = (context: Viewer, target: Target): Finding[] =>
  duePolicies(context, target).map(([name, value]) => FINDINGS['policy-lost']({ name, value }))
