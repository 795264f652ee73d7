/** Brings the policies back after a recovery. They are in the decision log, which has no backup. */
import type { Finding } from '@mycelium/component'
import type { Context, Job } from './context.ts'
import { FINDINGS } from './findings.ts'
import type { Target } from './store.ts'

type Policies = Readonly<Record<string, string>>

/** Returns the policies that one machine can decide. A quorum needs the other machines first. */
export const withoutQuorums = (policies: Policies): Policies =>
  Object.fromEntries(Object.entries(policies).filter(([, value]) => value !== 'quorum'))

/**
 * Proposes the policies of the lost network, except those that were decided since. That must follow
 * the restores, because `volumes.copies` would refuse a volume on a single machine.
 */
export async function proposePolicies(
  { call, store, trust }: Context,
  { lostPolicies = {} }: Target,
  job: Job,
): Promise<void> {
  // SAFETY: the decision log is no dependency of this package. Without it, no policy was saved.
  const propose = call as (name: string, input: object, options: object) => Promise<unknown>
  for (const [name, value] of Object.entries(lostPolicies))
    if (trust.policy(name) === undefined)
      await propose('propose', { change: { type: 'policy', name, value } }, job)
  await store.changeTarget(() => ({ lostPolicies: undefined }), job)
}

export function policyFindings({ lostPolicies = {}, recovery }: Target): Finding[] {
  if (recovery?.pending.length) return []
  return Object.entries(lostPolicies).map(([name, value]) =>
    FINDINGS['policy-lost']({ name, value }),
  )
}
