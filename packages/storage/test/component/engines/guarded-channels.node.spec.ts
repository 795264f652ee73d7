import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { GuardedChannels } from '../../../src/component/engines/guarded-channels.ts'
import { A, B, C, Network } from '../../storage-kit.ts'

test("a node can reach a volume's replicas only while it is allowed to use it", async () => {
  await using network = await Network.of([A, B, C])
  const guarded = new GuardedChannels(network.nodes.get(A)!.channels)
  guarded.mayOpen = (node, id) => node === B && id === 'web'
  const admitted = guarded.accept('guarded/')[Symbol.asyncIterator]().next()
  const hear = async (from: NodeId, id: string): Promise<unknown> => {
    const channel = await network.nodes.get(from)!.channels.open(A, `guarded/${id}.0f`)
    return await channel.receive().next()
  }
  const refusal = { code: 'ERR_BULK_ABORTED' }
  await expect(hear(C, 'web')).rejects.toMatchObject(refusal)
  await expect(hear(B, 'mail')).rejects.toMatchObject(refusal)
  const hearing = hear(B, 'web')
  expect((await admitted).value).toMatchObject({ remote: B, purpose: 'guarded/web.0f' })
  guarded.mayOpen = () => false
  guarded.review()
  await expect(hearing).rejects.toMatchObject(refusal)
})
