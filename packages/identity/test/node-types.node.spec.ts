import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { HANDSHAKE_TIMEOUT_MS } from '../src/constants.ts'
import type { NodeType } from '../src/core/model.ts'
import { permitOf } from '../src/core/quorum-policy.ts'
import { mandatedOf, nodeTypesOf } from '../src/membership.ts'
import { dial, startNode, type TestNode, type TestNodeInit, until } from './kit/libp2p-node.ts'
import { createShiftedClock } from './kit/shifted-clock.ts'

const [FULL, LIGHT] = ['sclerotium-dedicated', 'rhizomorph'] as const

async function start(init?: TestNodeInit): Promise<TestNode> {
  const node = await startNode(init)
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

/** Returns the type that `at` has in its session with `of`. */
function typeSeen(at: TestNode, of: TestNode): NodeType | undefined {
  return at.membership.status().members.find(({ node }) => node === of.membership.node)?.nodeType
}

/** Starts a TCP relay to a node, which can hold back what that node sends. */
async function relayTo({ libp2p }: TestNode) {
  const target = libp2p.getMultiaddrs()[0]!
  const port = Number(target.toString().split('/')[4])
  let upstream: Socket | undefined
  const server = createServer((socket) => {
    upstream = connect(port, '127.0.0.1').on('data', (bytes) => socket.write(bytes))
    socket.on('error', () => {}).pipe(upstream.on('error', () => {}))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return {
    address: target
      .decapsulate(`/tcp/${port}`)
      .encapsulate(`/tcp/${(server.address() as AddressInfo).port}`),
    hold: () => upstream?.pause(),
    release: () => upstream?.resume(),
  }
}

test('a peer learns the new type though the connection that carried it has closed', async () => {
  const clock = createShiftedClock()
  const [founder, node] = [await start(), await start({ clock })]
  await founder.membership.createNetwork({ name: 'home' })
  await join(node, founder, LIGHT)
  // Two nodes that dial each other have two connections, until one of them is closed.
  await node.libp2p.dial(founder.libp2p.getMultiaddrs(), { force: true })
  await until([founder], () => founder.libp2p.getConnections().length === 2)
  const [duplicate] = node.libp2p.getConnections()
  duplicate!.newStream = async () => {
    duplicate!.abort(new Error('it is a duplicate'))
    throw new Error('the connection is closed')
  }
  const wanted = { node: node.membership.node, nodeType: FULL }
  await nodeTypesOf(founder.membership).change(wanted, async (certificate) => {
    await nodeTypesOf(node.membership).accept(certificate, founder.membership.node)
    expect(typeSeen(founder, node)).toBe(LIGHT)
    clock.leap(HANDSHAKE_TIMEOUT_MS)
  })
  await until([founder], () => typeSeen(founder, node) === FULL, 'the change of type')
})

test('a peer learns the new type though a handshake with the old one ends later', async () => {
  const clock = createShiftedClock()
  let onClaim = (): void => {}
  const trust = { historyOf: () => void onClaim(), consensusOf: () => undefined }
  const [founder, node] = [await start({ trust }), await start({ clock })]
  await founder.membership.createNetwork({ name: 'home' })
  await join(node, founder, LIGHT)
  // The founder has read the old certificate on a second connection, and its reply is delayed.
  const relay = await relayTo(founder)
  const claimed = Promise.withResolvers<void>()
  onClaim = () => claimed.resolve(void relay.hold())
  const dialled = node.libp2p.dial(relay.address, { force: true })
  await claimed.promise
  await change(founder, node, FULL)
  expect(typeSeen(founder, node)).toBe(FULL)
  relay.release()
  await dialled
  await until([founder], () => founder.libp2p.getConnections().length === 2)
  clock.leap(HANDSHAKE_TIMEOUT_MS)
  await until([founder], () => typeSeen(founder, node) === FULL, 'the change of type')
})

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
