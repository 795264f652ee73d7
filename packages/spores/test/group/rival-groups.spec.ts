import type { MessageTransport } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { MembersView } from '../../src/core/protocol/model.ts'
import { type OwnGroup, RivalGroups } from '../../src/group/rival-groups.ts'

it('leaves for a restored group as soon as one of its own voters connects', async () => {
  const raft = { membership: { voters: ['a/1', 'b/1'] } }
  const restored = { group: '7.0000000000000000' } as MembersView
  const asked: string[] = []
  const found = Promise.withResolvers<MembersView>()
  const transport = new EventTarget()
  new RivalGroups({
    logger: { log: () => {} },
    own: () => ({ group: '0.0000000000000000', isSolo: false, raft }) as unknown as OwnGroup,
    isRival: () => false,
    viewOf: (peer) => (asked.push(peer), Promise.resolve(restored)),
    found: found.resolve,
  }).follow(transport as unknown as MessageTransport, new AbortController().signal)
  for (const peer of ['client', 'b'])
    transport.dispatchEvent(new CustomEvent('peer:up', { detail: { peer } }))
  expect(asked).toEqual(['b'])
  expect(await found.promise).toBe(restored)
})
