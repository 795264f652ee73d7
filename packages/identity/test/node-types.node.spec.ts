import { expect, onTestFinished, test } from 'vitest'
import type { NodeType } from '../src/core/model.ts'
import { permitOf } from '../src/core/quorum-policy.ts'
import { mandatedOf, nodeTypesOf } from '../src/membership.ts'
import { dial, startNode, type TestNode, until } from './kit/libp2p-node.ts'

const [FULL, LIGHT] = ['sclerotium-dedicated', 'rhizomorph'] as const

async function start(): Promise<TestNode> {
  const node = await startNode()
  onTestFinished(() => node.destroy())
  return node
}

async function join(node: TestNode, issuer: TestNode, nodeType: NodeType): Promise<void> {
  const { text } = await issuer.membership.createToken({ nodeType })
  await node.membership.join(text, { dial: () => dial(node, issuer) })
  await until([issuer], () =>
    issuer.membership.status().members.some((one) => one.node === node.membership.node),
  )
}

/** Lets `by` change the type of `of`, and returns the certificate. */
async function change(by: TestNode, of: TestNode, nodeType: NodeType): Promise<Uint8Array> {
  let issued: Uint8Array = new Uint8Array()
  await nodeTypesOf(by.membership).change({ node: of.membership.node, nodeType }, (certificate) =>
    nodeTypesOf(of.membership).accept((issued = certificate), by.membership.node),
  )
  return issued
}

function verdictOf(at: TestNode, certificate: Uint8Array, of: TestNode): string {
  const now = Math.floor(Date.now() / 1_000)
  const verdict = at.membership.state!.checkCertificate(certificate, of.membership.publicKey, now)
  return 'refused' in verdict ? verdict.refused : verdict.certificate.nodeType
}

function isAuthority({ membership }: TestNode): boolean | undefined {
  return membership.status().network?.isAuthority
}

test('only an authority makes a full node, and no full certificate outlives the type', async () => {
  const [founder, node] = [await start(), await start()]
  await founder.membership.createNetwork({ name: 'home' })
  await join(node, founder, LIGHT)
  await expect(change(node, node, FULL)).rejects.toThrow('not an authority')
  await expect(change(founder, founder, LIGHT)).rejects.toThrow('its own type')

  const first = await change(founder, node, FULL)
  await until([node], () => isAuthority(node) === true)
  const second = await change(founder, node, FULL)
  expect(verdictOf(founder, first, node)).toBe(FULL)

  const light = await change(founder, node, LIGHT)
  await until([node], () => isAuthority(node) === false)
  const verdicts = [first, second, light].map((one) => verdictOf(founder, one, node))
  expect(verdicts).toEqual(['revoked', 'revoked', LIGHT])
  const own = nodeTypesOf(node.membership)
  await expect(own.accept(first, founder.membership.node)).rejects.toThrow('refused: revoked')
  await expect(own.accept(light, node.membership.node)).rejects.toThrow('is not an authority')
  await expect(change(founder, node, FULL)).rejects.toMatchObject({
    code: 'ERR_IDENTITY_NODE_TYPE',
    message: expect.stringContaining('rotate its node key first') as string,
  })
})

test('a network that needs two signatures gets them, and keeps two authorities', async () => {
  const [one, two, node] = [await start(), await start(), await start()]
  const init = { name: 'home', authorityThreshold: 2 }
  const proposal = await one.membership.proposeNetwork(init, [two.membership.node])
  await one.membership.foundNetwork(await two.membership.signNetwork(proposal))
  await join(two, one, FULL)
  await join(node, one, LIGHT)
  await expect(change(one, two, LIGHT)).rejects.toThrow('needs 2 authorities')
  await change(one, node, FULL)
  await until([node], () => isAuthority(node) === true)
})

test('under a quorum policy, a full node needs a decision', async () => {
  const [founder, node] = [await start(), await start()]
  await founder.membership.createNetwork({ name: 'home' })
  await join(node, founder, LIGHT)
  const members = [founder, node].map(({ membership }) => membership.node)
  await mandatedOf(founder.membership).obey({ members, permits: [] })
  await expect(change(founder, node, FULL)).rejects.toThrow('propose to admit')
  const permits = [permitOf({ kind: 'authority-added', node: node.membership.publicKey })]
  await mandatedOf(founder.membership).obey({ members, permits })
  await change(founder, node, FULL)
  await until([node], () => isAuthority(node) === true)
  await expect(change(founder, node, LIGHT)).rejects.toThrow('can only exclude')
})
