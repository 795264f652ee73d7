import { expect, it } from 'vitest'
import type { Context, Job } from '../../src/component/context.ts'
import { policyFindings, proposePolicies } from '../../src/component/policies.ts'
import type { Target } from '../../src/component/store.ts'

type Policies = Readonly<Record<string, string>>

/** Proposes the lost policies in a network of `count` full nodes. */
async function outcomeOf(lostPolicies: Policies, count: number, decided: Policies = {}) {
  let target = { lostPolicies } as Target
  const proposed: string[] = []
  const context = {
    membership: { status: () => ({ network: { authorities: Array.from({ length: count }) } }) },
    trust: { policy: () => undefined, policies: () => decided },
    call: async (_: string, { change }: { change: Policies }) => proposed.push(change['name']!),
    store: {
      changeTarget: async (change: (now: Target) => object) =>
        (target = { ...target, ...change(target) }),
    },
  } as unknown as Context
  await proposePolicies(context, target, {} as Job)
  expect(policyFindings(context, target)).toEqual([])
  return { proposed, kept: target.lostPolicies }
}

it('keeps membership by quorum until there are enough full nodes for it', async () => {
  const lost = { membership: 'quorum', upgrades: 'quorum' }
  const kept = { membership: 'quorum' }
  expect(await outcomeOf(lost, 3)).toEqual({ proposed: ['upgrades'], kept })
  expect(await outcomeOf(kept, 4)).toEqual({ proposed: ['membership'], kept: {} })
})

it('never proposes to change a policy that has been decided', async () => {
  const outcome = await outcomeOf({ membership: 'authority' }, 4, { membership: 'quorum' })
  expect(outcome).toEqual({ proposed: [], kept: {} })
})
