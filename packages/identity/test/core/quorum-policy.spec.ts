import { createSystemRandom } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import { encodeEnvelope, signEnvelope } from '../../src/core/envelope.ts'
import { encodeFact } from '../../src/core/facts.ts'
import { FactNetworkState } from '../../src/core/facts-state.ts'
import { nodeIdOf } from '../../src/core/ids.ts'
import { permitOf } from '../../src/core/quorum-policy.ts'
import type { Statement } from '../../src/core/model.ts'
import { createTestNetwork, crypto, NOW } from '../kit/network.ts'

const rotationTo = (fill: number): Statement => ({
  kind: 'isolation-rotated',
  isolationHash: new Uint8Array(32).fill(fill),
  overlapUntil: NOW + 60,
})

function mandated() {
  const net = createTestNetwork(createSystemRandom())
  const [full, light] = [net.newSigner().publicKey, net.newSigner().publicKey]
  const issuer = net.authority.publicKey
  net.issueFact({ kind: 'authority-added', node: full })
  net.issueFact(rotationTo(1))
  net.issueFact(rotationTo(2))
  const state = new FactNetworkState({ crypto }, net)
  const members = [issuer, full, light].map(nodeIdOf)
  const permits = state.acts.map(({ permit }) => permit)
  state.obey({ members, permits })
  const stateLater = (number: number, statement: Statement, at = NOW + 9): void => {
    const body = encodeFact({ network: net.network, issuer, number, at, statement })
    state.add(encodeEnvelope(signEnvelope({ kind: 'fact', body, signers: [net.authority] })), NOW)
  }
  return { net, state, full, light, members, permits, stateLater }
}

it('accepts certificates only for members, and only with their admitted node type', () => {
  const { net, state, full, light } = mandated()
  const check = (key: Uint8Array, nodeType: 'hypha' | 'sclerotium-dynamic'): object =>
    state.checkCertificate(net.certify(key, { nodeType }), key, NOW)
  expect(check(light, 'hypha')).toHaveProperty('certificate')
  expect(check(full, 'sclerotium-dynamic')).toHaveProperty('certificate')
  expect(check(light, 'sclerotium-dynamic')).toEqual({ refused: 'distrusted' })
  expect(check(net.newSigner().publicKey, 'hypha')).toEqual({ refused: 'distrusted' })
})

it('buffers a fact that arrives before its decision', () => {
  const { net, state, light, members, permits } = mandated()
  const act = { kind: 'node-revoked', node: light, reason: 'removed' } as const
  const fact = net.issueFact(act)
  expect(state.add(fact, NOW)).toEqual({ verdict: 'held' })
  expect(state.isNodeRevoked(light)).toBe(false)
  expect(state.obey({ members, permits: [...permits, permitOf(act)] })).toEqual([fact])
  expect(state.isNodeRevoked(light)).toBe(true)
})

it('does not let an issuer undo its facts by contradicting them or repeating older ones', () => {
  const { state, stateLater } = mandated()
  for (const number of [1, 3])
    stateLater(number, { kind: 'token-revoked', tokenId: new Uint8Array(16) })
  stateLater(4, rotationTo(1))
  expect(state.authorities).toHaveLength(2)
  expect(state.isolationHashes(NOW)[0]?.[0]).toBe(2)
})

it('accepts certificates of members after a rotation whose decision it missed', () => {
  const { net, state, full } = mandated()
  const renewed = net.certify(full, { epoch: 1 })
  expect(state.checkCertificate(renewed, full, NOW)).toHaveProperty('certificate')
})

it('keeps the member certificates of an excluded authority valid if removal is backdated', () => {
  const { net, state, light, members, permits, stateLater } = mandated()
  const excluded = net.newSigner()
  const acts = [
    { kind: 'authority-added', node: excluded.publicKey },
    { kind: 'authority-removed', node: excluded.publicKey, lastNumber: 0 },
  ] as const
  state.obey({ members, permits: [...permits, ...acts.map(permitOf)] })
  acts.forEach((act, index) => stateLater(4 + index, act, 0))
  const check = (key: Uint8Array): object =>
    state.checkCertificate(net.certify(key, {}, excluded), key, NOW)
  expect(check(light)).toHaveProperty('certificate')
  expect(check(excluded.publicKey)).toHaveProperty('refused')
})
