/** Tests a network in which a mandate limits what a single authority can change. */
import { expect, onTestFinished, test } from 'vitest'
import { createCodeIssuer } from '../src/code-issuer.ts'
import { mandatedOf } from '../src/membership.ts'
import { dial, isConnected, startNode, type TestNode, until } from './kit/libp2p-node.ts'

async function start(): Promise<TestNode> {
  const node = await startNode()
  onTestFinished(() => node.destroy())
  return node
}

async function join(node: TestNode, issuer: TestNode): Promise<void> {
  const { text } = await issuer.membership.createToken()
  await node.membership.join(text, { dial: () => dial(node, issuer) })
}

test('under a quorum policy, an authority acting alone changes nothing for others', async () => {
  const [liar, honest, victim, stranger] = [
    await start(),
    await start(),
    await start(),
    await start(),
  ]
  await liar.membership.createNetwork({ name: 'home' })
  await join(victim, liar)
  await join(honest, liar)
  await dial(victim, honest)
  const { state } = mandatedOf(honest.membership)
  const members = [liar, honest, victim].map(({ membership }) => membership.node)
  const permits = state.acts.map(({ permit }) => permit)
  for (const { membership } of [honest, victim])
    await mandatedOf(membership).obey({ members, permits })
  await expect(honest.membership.rotateNodeKey()).rejects.toThrow('by a decision')
  const codes = createCodeIssuer({ membership: honest.membership })
  expect(() => codes.create()).toThrow('a quorum decides')

  await join(stranger, liar)
  await expect(dial(stranger, honest)).rejects.toThrow()
  await liar.membership.revoke({ node: victim.membership.node }, 'compromised')
  await liar.membership.rotateNetworkKey('emergency')
  await honest.membership.learnFacts(liar.membership.state!.facts())
  expect(state.acts.map(({ permit }) => permit)).toEqual(permits)
  expect(isConnected(honest, victim)).toBe(true)

  await mandatedOf(honest.membership).obey({ members: members.slice(0, 2), permits })
  await until([honest], () => !isConnected(honest, victim))
})
