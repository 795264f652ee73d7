/** Tests components that have no check of their own for a revoked node. */
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { defineComponent, type SharedState } from '../../src/index.ts'
import { PeerRequest } from '../../src/peers.ts'
import { createTestNetwork, type TestNode } from '../../src/testing.ts'

async function open() {
  /** The components that run, each as `NODE NAME`. */
  const running = new Set<string>()
  const part = (name: string, declared: { records?: string; needs?: string[] }) =>
    defineComponent({
      name,
      ...declared,
      isWantedAtStart: () => name === 'busy',
      load:
        async () =>
        ({ membership: { node } }) => ({
          handlers: {},
          start: () => void running.add(`${node} ${name}`),
          isBusy: () => true,
          [Symbol.asyncDispose]: async () => void running.delete(`${node} ${name}`),
        }),
    })
  const components = [
    part('busy', {}),
    part('needed', {}),
    part('recorded', { records: 'kv/on', needs: ['needed'] }),
  ]
  const clock = createVirtualClock()
  const network = await createTestNetwork({ clock }, { components, nodes: ['full', 'full'] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two] = network.nodes as [TestNode, TestNode]
  const runningOn = ({ id }: TestNode) => [...running].filter((entry) => entry.startsWith(id))
  return { clock, network, one, two, runningOn }
}

it('a revoked node stops its components, starts none again, and takes no work', async () => {
  const { clock, network, one, two, runningOn } = await open()
  const { state, workload } = await two.contextWith<SharedState>(['state'])
  await state.transact({
    compare: [],
    success: [{ type: 'put', key: 'kv/on', value: Uint8Array.of(1) }],
  })
  await clock.advance(1_000)
  expect([runningOn(two).length, workload?.takesWork()]).toEqual([3, true])
  await network.revoke(two)
  expect(workload?.takesWork()).toBe(false)
  for (const ms of [2_000, 120_000]) {
    await clock.advance(ms)
    expect([runningOn(two), runningOn(one).length]).toEqual([[], 3])
  }
})

it('the request of a revoked node is refused, even over a link that is still open', async () => {
  const { network, one, two } = await open()
  const spec = { name: 'ping', summary: 'ping', request: z.null(), response: z.null() }
  const ping = new PeerRequest({ ...spec, callers: 'members' })
  const context = await one.contextWith([])
  // It stands in for a link on which `two` asks, and which outlasts the revocation.
  let receive: Parameters<ReturnType<typeof context.transport>['handle']>[0] | undefined
  const transport = () => ({ handle: (given: typeof receive) => ((receive = given), () => {}) })
  using _served = ping.serve({ ...context, transport: transport as never }, () => null)
  const ask = async () => receive?.(two.id, Buffer.from('null'), new AbortController())
  await ask()
  await network.revoke(two)
  await expect(ask()).rejects.toThrow('only members may ping')
})
