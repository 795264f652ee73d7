import { afterEach, describe, expect, test } from 'vitest'
import { recoveryOf } from '../src/index.ts'
import type { CreateTokenInit } from '../src/membership-types.ts'
import { createMemoryDisk } from '../src/testing/memory-store.ts'
import { dial, isConnected, startNode, until } from './kit/libp2p-node.ts'
import type { TestNode, TestNodeInit } from './kit/libp2p-node.ts'

const nodes: TestNode[] = []

async function start(init?: TestNodeInit): Promise<TestNode> {
  const node = await startNode(init)
  nodes.push(node)
  return node
}

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.destroy()))
})

async function join(node: TestNode, issuer: TestNode, init?: CreateTokenInit): Promise<void> {
  const { text } = await issuer.membership.createToken(init)
  await node.membership.join(text, { dial: () => dial(node, issuer) })
  await until([issuer], () => issuer.membership.status().members.length > 0)
}

const serialOf = (node: TestNode): string =>
  node.membership.status().network?.certificate.serial.join() ?? ''

describe('a certificate that a compromised node has signed', () => {
  async function stealFounder(nodeType: NonNullable<CreateTokenInit['nodeType']>) {
    const [founder, second, third] = [await start(), await start(), await start()]
    await founder.membership.createNetwork({ name: 'home' })
    await join(second, founder)
    await join(third, founder, { nodeType })
    const factsOf = (node: TestNode) => node.membership.state?.factCount
    await until([second], () => factsOf(second) === factsOf(founder))
    await founder.libp2p.stop()
    await second.membership.revoke({ node: founder.membership.node }, 'compromised')
    return { second, third }
  }

  test('is replaced at once by an authority that knows of the revocation', async () => {
    const { second } = await stealFounder('rhizomorph')
    await join(await start(), second)
  })

  test('is replaced by an authority that is refused before it hears of it', async () => {
    const { second, third } = await stealFounder('sclerotium-dedicated')
    const before = serialOf(third)
    await dial(third, second).catch(() => {})
    await until([third], () => serialOf(third) !== before)
    await dial(third, second)
    await until([second], () => isConnected(second, third))
  })

  test('is not replaced for any other node', async () => {
    const { second, third } = await stealFounder('rhizomorph')
    const refusals: unknown[] = []
    third.membership.addEventListener('member:refused', ({ detail }) => refusals.push(detail))
    await dial(third, second).catch(() => {})
    await until([third], () => refusals.length > 0)
    expect(refusals).toMatchObject([{ reason: 'certificate-invalid', isByPeer: true }])
    await expect(third.membership.renew()).rejects.toThrow()
  })
})

describe('a next key', () => {
  test('is an authority beside the present one, which it can revoke after a restart', async () => {
    const disk = createMemoryDisk()
    const [first, light] = [await start({ store: disk.open() }), await start()]
    await first.membership.createNetwork({ name: 'home' })
    await join(light, first, { nodeType: 'rhizomorph' })
    const { node: former } = first.membership
    const recovery = recoveryOf(first.membership)
    await expect(recovery.addNextKey(() => Promise.reject(new Error('full')))).rejects.toThrow(
      'full',
    )
    expect(first.membership.status().network?.authorities).toEqual([former])
    expect(recovery.hasNextKey()).toBe(false)
    const next = await recovery.addNextKey(async () => {})
    expect(recovery.hasNextKey()).toBe(true)
    await expect(light.membership.renew()).rejects.toThrow()
    await first.destroy()
    const again = await start({ store: disk.open() })
    await again.membership.revoke({ node: former }, 'compromised')
    expect(again.membership.status().network?.authorities).toEqual([next])
    await join(await start(), again)
  })
})
