import type { NodeId } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import { decodeAnswers, encodeRequests, OPEN_POLICY, type PrimaryAnswer } from '../../src/index.ts'
import { LeaderProbe } from '../../src/primary/leader-probe.ts'
import { createNodeKit } from '../node-kit.ts'

const [leader, self] = ['a', 'b'] as [NodeId, NodeId]

it('finds that a leader of this version protects the internal keys, and asks it once', async () => {
  const kit = await createNodeKit('ab')
  await kit.found(leader)
  await (await kit.start(leader)).ready()
  const { primary } = kit.transportsOf(self)
  const ask = vi.fn<ConstructorParameters<typeof LeaderProbe>[0]['ask']>(async (node, requests) =>
    decodeAnswers(await primary.request(node, encodeRequests(requests))),
  )
  const probe = new LeaderProbe({ self, policy: OPEN_POLICY, ask })
  await probe.check(leader, 2)
  await probe.check(leader, 2)
  expect(ask).toHaveBeenCalledOnce()
  expect(probe.warningOf(leader)).toBeUndefined()
})

it('warns of a leader that proposes the change, unless the policy denies it anyway', async () => {
  const lost = { type: 'refused', why: { code: 'session-lost' } } as const
  const ask = (): Promise<PrimaryAnswer[]> => Promise.resolve([{ type: 'result', result: lost }])
  const open = new LeaderProbe({ self, policy: OPEN_POLICY, ask })
  const strict = new LeaderProbe({ self, policy: { ...OPEN_POLICY, refusal: () => 'no' }, ask })
  await Promise.all([open.check(leader, 2), strict.check(leader, 2)])
  expect(open.warningOf(leader)).toContain("lets clients change the store's own keys")
  expect([open.warningOf(self), strict.warningOf(leader)]).toEqual([undefined, undefined])
})
