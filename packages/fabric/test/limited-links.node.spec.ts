import type { NodeId } from '@mycelium/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { IDLE_LINK_MS, IDLE_POLL_INTERVAL_MS } from '../src/constants.ts'
import type { Fabric } from '../src/index.ts'
import { ElasticClock, isUp, newFabric, whenever } from './kit/hosts.ts'

const NEVER_MS = 600_000

/** Starts a node with limited links, a peer that it keeps, and one that it only knows. */
async function setUp() {
  const clock = new ElasticClock()
  const init = { heartbeatMs: NEVER_MS, pingTimeoutMs: 60_000 }
  // Both ends of the idle link share the clock, or one would take it for lost and dial again.
  const all = await Promise.all([newFabric(init, clock), newFabric(init), newFabric(init, clock)])
  const [node, kept, other] = all
  onTestFinished(async () => void (await Promise.all(all.map((one) => one.stop()))))
  const transport = node.transport('test')
  other.transport('test').handle((_, message) => Promise.resolve(message))
  await Promise.all(all.map((one) => one.start()))
  const dead = new Set<NodeId>()
  const limit = (one: Fabric, keep: readonly NodeId[]): void =>
    one.limitLinks?.({ keep, isAlive: (peer) => !dead.has(peer) })
  limit(node, [kept.nodeId])
  // The other node would otherwise dial back whomever it has met, or regard an idle link as lost.
  other.limitLinks?.({ keep: [], isAlive: () => false })
  for (const peer of [kept, other]) node.learn(peer.nodeId, peer.addresses)
  await whenever(all, () => isUp(node, kept.nodeId))
  const onDemand = (): readonly NodeId[] => node.onDemand?.map(({ peer }) => peer) ?? []
  const ask = () =>
    transport.request(other.nodeId, Uint8Array.of(7), { signal: AbortSignal.timeout(60_000) })
  return { clock, node, kept, other, transport, dead, onDemand, ask }
}

it('a request opens a link, which closes when it is idle, unlike one that is kept', async () => {
  const { clock, node, kept, other, onDemand, ask } = await setUp()
  expect(onDemand()).toEqual([other.nodeId])
  expect([...(await ask())]).toEqual([7])
  expect(onDemand()).toEqual([])
  // A heartbeat in flight would time out when the clock leaps.
  const isMeasured = () =>
    [...node.peers, ...other.peers].every(({ roundTripMs }) => roundTripMs !== undefined)
  await vi.waitUntil(isMeasured, { timeout: 60_000 })
  clock.elapse(IDLE_LINK_MS)
  await vi.waitUntil(
    () => {
      clock.elapse(IDLE_POLL_INTERVAL_MS)
      return !isUp(node, other.nodeId)
    },
    { timeout: 60_000, interval: 200 },
  )
  expect(onDemand()).toEqual([other.nodeId])
  expect(isUp(node, kept.nodeId)).toBe(true)
})

it('a peer is unreachable if it is not alive, or once a dial has failed', async () => {
  const { other, transport, dead, onDemand, ask } = await setUp()
  dead.add(other.nodeId)
  expect(transport.send(other.nodeId, Uint8Array.of(1))).toBe(false)
  dead.clear()
  await other.stop()
  expect(onDemand()).toEqual([other.nodeId])
  await expect(ask()).rejects.toMatchObject({ code: 'ERR_TRANSPORT_UNREACHABLE' })
  expect(onDemand()).toEqual([])
})

it('a peer whose link breaks in use is unreachable at once', async () => {
  const { node, other, onDemand, ask } = await setUp()
  await ask()
  await other.stop()
  await whenever([node], () => !isUp(node, other.nodeId))
  expect(onDemand()).toEqual([])
})

it('without the limit, every known peer is dialled again', async () => {
  const { node, other, onDemand } = await setUp()
  node.limitLinks?.(undefined)
  expect(onDemand()).toEqual([])
  await whenever([node], () => isUp(node, other.nodeId))
})
