import { expect, it } from 'vitest'
import type { Context, Job } from '../../src/component/context.ts'
import { policyFindings, proposePolicies } from '../../src/component/policies.ts'
import type { Target } from '../../src/component/store.ts'

type Policies = Readonly<Record<string, string>>

interface Network {
  /** The number of full nodes. */
  readonly count?: number
  readonly decided?: Policies
  readonly proposals?: readonly object[]
}

const QUORUM = { membership: 'quorum' }

/** Proposes the lost policies in a network that approves nothing by itself. */
async function outcomeOf(lostPolicies: Policies, network: Network = {}) {
  const { count = 4, decided = {}, proposals = [] } = network
  let target = { lostPolicies } as Target
  const proposed: string[] = []
  const context = {
    membership: { status: () => ({ network: { authorities: Array.from({ length: count }) } }) },
    trust: { policy: () => undefined, policies: () => decided },
    call: async (name: string, { change }: { change: Policies }) =>
      name === 'propose' ? proposed.push(change['name']!) : { proposals },
    store: {
      changeTarget: async (change: (now: Target) => object) =>
        (target = { ...target, ...change(target) }),
    },
  } as unknown as Context
  await proposePolicies(context, target, {} as Job)
  const fixes = policyFindings(context, target).map(({ fix }) => fix)
  return { proposed, kept: target.lostPolicies, fixes }
}

it('keeps membership by quorum until there are enough full nodes for it, and says so', async () => {
  const lost = { ...QUORUM, upgrades: 'quorum' }
  expect(await outcomeOf(lost, { count: 3 })).toEqual({
    proposed: ['upgrades'],
    kept: lost,
    fixes: [
      expect.stringContaining('until there are 4'),
      'mycelium propose policy upgrades quorum',
    ],
  })
})

const what = 'policy membership quorum'

it.each([
  ['has expired', [], ['membership']],
  ['is outdated', [{ what, state: 'pending', objection: 'out of date' }], ['membership']],
  ['waits for approvals', [{ what, state: 'pending' }], []],
])('keeps a policy and its finding while its proposal %s', async (_, proposals, proposed) => {
  const fixes = [`mycelium propose ${what}`]
  expect(await outcomeOf(QUORUM, { proposals })).toEqual({ proposed, kept: QUORUM, fixes })
})

it('forgets a policy whose proposal was rejected', async () => {
  const outcome = await outcomeOf(QUORUM, { proposals: [{ what, state: 'rejected' }] })
  expect(outcome).toEqual({ proposed: [], kept: {}, fixes: [] })
})

it('never proposes to change a policy that has been decided', async () => {
  const outcome = await outcomeOf({ membership: 'authority' }, { decided: QUORUM })
  expect(outcome).toEqual({ proposed: [], kept: {}, fixes: [] })
})
