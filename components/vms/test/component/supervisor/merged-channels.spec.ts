import type { NodeId } from '@mycelium/interface'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { expect, it } from 'vitest'
import { MergedChannels } from '../../../src/component/supervisor/merged-channels.ts'

const [SELF, A, B] = ['self', 'a', 'b'] as NodeId[] as [NodeId, NodeId, NodeId]

it('accepts channels from all providers until the signal aborts', async () => {
  const [near, far] = [new MemoryNetwork(), new MemoryNetwork()]
  const merged = new MergedChannels([near.provider(SELF), far.provider(SELF)])
  const end = new AbortController()
  const channels = merged.accept('port/', { signal: end.signal })[Symbol.asyncIterator]()
  await far.provider(A).open(SELF, 'port/1')
  await far.provider(A).open(SELF, 'port/2')
  await near.provider(B).open(SELF, 'port/3')
  const purposes: (string | undefined)[] = []
  for (let count = 0; count < 3; count++) {
    const { value } = await channels.next()
    purposes.push(value?.purpose)
  }
  expect(purposes.toSorted()).toEqual(['port/1', 'port/2', 'port/3'])
  const next = channels.next()
  end.abort(new Error('enough'))
  await expect(next).rejects.toThrow('enough')
})
