/** Tests reconnection when a node's process is killed or frozen. */
import { describe, expect, it } from 'vitest'
import type { Fabric } from '../src/index.ts'
import { introduce, isUp, meshed, newFabric, newKey, whenever } from './kit/hosts.ts'
import { NodeProcess } from './kit/process.ts'

const HEARTBEATS = { heartbeatMs: 300, pingTimeoutMs: 500 }

async function startAll(count: number): Promise<Fabric[]> {
  const fabrics = await Promise.all(Array.from({ length: count }, () => newFabric(HEARTBEATS)))
  for (const fabric of fabrics) fabric.transport('test')
  await Promise.all(fabrics.map((fabric) => fabric.start()))
  introduce(fabrics)
  return fabrics
}

function withoutId(address: string): string {
  return address.replace(/\/p2p\/\w+$/, '')
}

describe('five nodes, one of them in a separate process', () => {
  it('killed: all detect it; restarted: all reconnect, whichever side dials', async () => {
    const fabrics = await startAll(4)
    const key = await newKey()
    const peers = fabrics.map(({ nodeId, addresses }) => ({ peer: nodeId, addresses }))
    const init = { key, listen: ['/ip4/127.0.0.1/tcp/0'], peers, heartbeatMs: 300 }
    let child = await NodeProcess.start(init)
    const seesIt = (fabric: Fabric): boolean => isUp(fabric, child.nodeId)
    await Promise.all([meshed(fabrics), whenever(fabrics, () => fabrics.every(seesIt))])
    // The others can dial the child once it has announced its address.
    await whenever(fabrics, () => fabrics.every(({ known }) => known.length === 4))
    const listen = child.addresses.map(withoutId)

    await child.kill()
    await whenever(fabrics, () => !fabrics.some(seesIt))
    await meshed(fabrics)
    child = await NodeProcess.start({ ...init, listen })
    await whenever(fabrics, () => fabrics.every(seesIt))

    await child.kill()
    await whenever(fabrics, () => !fabrics.some(seesIt))
    // This time the child knows no peers.
    child = await NodeProcess.start({ ...init, listen, peers: [] })
    await whenever(fabrics, () => fabrics.every(seesIt))
    for (const fabric of fabrics) {
      const question = new TextEncoder().encode(fabric.nodeId)
      const other = fabric.transport('again')
      await expect(other.request(child.nodeId, question)).rejects.toMatchObject({
        code: 'ERR_TRANSPORT_UNREACHABLE',
      })
    }
    expect(await child.end()).toBe(0)
    await Promise.all(fabrics.map((fabric) => fabric.stop()))
  })

  it('paused: detected by heartbeats; resumed: reconnected', async () => {
    const [fabric] = await startAll(1)
    if (fabric === undefined) throw new Error('not started')
    const peers = [{ peer: fabric.nodeId, addresses: fabric.addresses }]
    const init = { key: await newKey(), listen: ['/ip4/127.0.0.1/tcp/0'], peers }
    await using child = await NodeProcess.start({ ...init, heartbeatMs: 300 })
    await whenever([fabric], () => isUp(fabric, child.nodeId))
    child.signal('SIGSTOP')
    await whenever([fabric], () => !isUp(fabric, child.nodeId))
    child.signal('SIGCONT')
    await whenever([fabric], () => isUp(fabric, child.nodeId))
    await fabric.stop()
  })
})

it('a check reports a paused peer that is still connected, until it answers', async () => {
  const fabric = await newFabric({ heartbeatMs: 60_000, pingTimeoutMs: 600_000 })
  await fabric.start()
  const peers = [{ peer: fabric.nodeId, addresses: fabric.addresses }]
  const init = { key: await newKey(), listen: ['/ip4/127.0.0.1/tcp/0'], peers }
  await using child = await NodeProcess.start({ ...init, heartbeatMs: 60_000 })
  const untilAnswering = () =>
    expect.poll(() => fabric.checkPeers?.(), { timeout: 30_000 }).toEqual([])
  await whenever([fabric], () => fabric.peers.length === 1)
  await expect.poll(() => fabric.roundTripMs(child.nodeId), { timeout: 30_000 }).toBeDefined()
  await untilAnswering()
  expect(await fabric.measureRoundTripMs?.(child.nodeId)).toBeGreaterThan(0)
  expect(await fabric.measureRoundTripMs?.(fabric.nodeId)).toBeUndefined()
  child.signal('SIGSTOP')
  // The signal takes effect a moment later.
  await expect.poll(() => fabric.checkPeers?.(), { timeout: 30_000 }).toEqual([child.nodeId])
  expect(fabric.peers).toMatchObject([{ peer: child.nodeId, isSilent: true }])
  child.signal('SIGCONT')
  await untilAnswering()
  expect(fabric.peers[0]).not.toHaveProperty('isSilent')
  await fabric.stop()
})
