import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, onTestFinished, test } from 'vitest'
import { PeerRpc } from '../../src/component/peer-rpc.ts'
import { encodeJson } from '../../src/core/record.ts'
import { A, B, Network } from '../storage-kit.ts'

const INVENTORY = { disks: ['d'] }
const DEPS = { ...peerDepsOf(), logger: { log() {} }, answer: () => Promise.resolve(INVENTORY) }

/** Serves as the releases do, which end a channel at its second message. */
async function serveOnce(channels: BulkChannelProvider, signal: AbortSignal): Promise<void> {
  const reply = async (channel: BulkChannel): Promise<void> => {
    const messages = channel.receive()
    await messages.next()
    await channel.send(encodeJson(INVENTORY))
    await Promise.allSettled([messages.next()])
    channel.abort(new Error('the request is complete'))
  }
  for await (const channel of channels.accept('volumes/1', { signal })) void reply(channel)
}

test.for([
  ['a current node take one channel', false, 1, 1],
  ['a current node take one channel for each caller', false, 4, 4],
  ['a current node keep at most four channels', false, 5, 7],
  ['an older node take a channel each', true, 1, 3],
  ['an older node reach concurrent callers', true, 2, 6],
] as const)('the inventories of %s', async ([, isOlder, callers, expected], { signal }) => {
  const network = await Network.of([A, B])
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [own, other] = [network.nodes.get(A)!.channels, network.nodes.get(B)!.channels]
  if (isOlder) void serveOnce(other, signal)
  else void new PeerRpc({ ...DEPS, self: B, channels: other }).serve(signal)
  let opened = 0
  const channels: BulkChannelProvider = {
    accept: (...given) => own.accept(...given),
    open: (...given) => own.open(...given).finally(() => opened++),
  }
  const rpc = new PeerRpc({ ...DEPS, self: A, channels })
  const ask = async () => expect(await rpc.ask(B, { type: 'inventory' }, signal)).toEqual(INVENTORY)
  for (let round = 0; round < 3; round++) await Promise.all(Array.from({ length: callers }, ask))
  expect(opened).toBe(expected)
})

test('a node takes a job only from a full node', async ({ signal }) => {
  const network = await Network.of([A, B])
  onTestFinished(() => network[Symbol.asyncDispose]())
  const rpcOf = (self: NodeId) =>
    new PeerRpc({ ...DEPS, ...peerDepsOf([B]), self, channels: network.nodes.get(self)!.channels })
  const [light, full] = [rpcOf(A), rpcOf(B)]
  for (const rpc of [light, full]) void rpc.serve(signal)
  const job = { type: 'errand', id: 'v', errand: { type: 'scrub' } } as const
  await expect(light.ask(B, job, signal)).rejects.toThrow('says: only full nodes change volumes')
  expect(await full.ask(A, job, signal)).toEqual({})
})
