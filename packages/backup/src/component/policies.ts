/** Brings the policies back after a recovery. They are in the decision log, which has no backup. */
import type { Finding } from '@mycelium/component'
import type { Context, Job } from './context.ts'
import { FINDINGS } from './findings.ts'
import type { Target } from './store.ts'

type Viewer = Pick<Context, 'membership' | 'trust'>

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

/** What this needs of an entry of `decisions list`. */
interface Proposal {
  readonly what: string
  readonly state: string
  readonly objection?: string
}

/**
 * Proposes the policies that are due, and forgets those that were decided or rejected. A proposal
 * can expire or become outdated, so having made one is not enough.
 */
export async function proposePolicies(context: Context, target: Target, job: Job): Promise<void> {
  const { call, store } = context
  // SAFETY: the decision log is no dependency of this package. Without it, no policy was saved.
  const ask = call as (name: string, input: object, options: object) => Promise<unknown>
  const { proposals } = (await ask('decisions.list', {}, job)) as { proposals: Proposal[] }
  for (const [name, value] of duePolicies(context, target)) {
    const own = proposals.filter(({ what }) => what === `policy ${name} ${value}`)
    const isAnswered = own.some(({ state }) => state !== 'pending')
    if (!isAnswered && !isDecided(context, name) && own.every(({ objection }) => objection))
      await ask('propose', { change: { type: 'policy', name, value } }, job)
    if (!isAnswered && !isDecided(context, name)) continue
    await store.changeTarget(
      ({ lostPolicies: { [name]: _, ...rest } = {} }) => ({ lostPolicies: rest }),
      job,
    )
  }
}

export function policyFindings(context: Viewer, target: Target): Finding[] {
  const due = new Map(duePolicies(context, target))
  if (target.recovery?.pending.length) return []
  return Object.entries(target.lostPolicies ?? {})
    .filter(([name]) => !isDecided(context, name))
    .map(([name, value]) =>
      due.has(name)
        ? FINDINGS['policy-lost']({ name, value })
        : FINDINGS['quorum-lost']({ count: MEMBERSHIP_NODES_MIN }),
    )
}

/** `trust.policy` does not know `membership`, and a record must never make a node vote it away. */
const isDecided = ({ trust }: Viewer, name: string): boolean =>
  trust.policies?.()[name] !== undefined
