import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, test } from 'vitest'
import { RENEWAL_GRACE_S } from '../../src/constants.ts'
import { decodeCertificate } from '../../src/core/certificate.ts'
import { decodeEnvelope } from '../../src/core/envelope.ts'
import type { Signer } from '../../src/core/model.ts'
import { isRenewalDue } from '../../src/core/renewal.ts'
import { runPair } from '../kit/handshake-pair.ts'
import { refusal } from '../kit/handshake-words.ts'
import { createTestMember, createTestNetwork, NOW, WEEK_S } from '../kit/network.ts'
import type { TestMember } from '../kit/network.ts'

const random = createSeededRandom(5, 'renewal')
const network = createTestNetwork(random.fork('network'))
const REVOKED = random.bytes(16)
network.issueFact({ kind: 'certificate-revoked', serial: REVOKED, reason: 'removed' })

function early(byS: number, signer?: Signer, serial = random.bytes(16)): TestMember {
  const notBefore = NOW + byS
  return createTestMember(network, { notBefore, notAfter: notBefore + WEEK_S, serial }, signer)
}

function isDue({ membership: { certificate, state } }: TestMember): boolean {
  return isRenewalDue({ own: decodeCertificate(decodeEnvelope(certificate).body), state }, NOW)
}

function renew(member: TestMember): ReturnType<typeof runPair>['responder'] {
  const certificate = network.certify(member.signer.publicKey)
  const responder = { ...createTestMember(network), renew: () => ({ certificate }) }
  return runPair({ random, initiator: { ...member, mode: 'renew' }, responder }).responder
}

describe('a certificate that is not yet valid', () => {
  test('is due for renewal past the tolerance, within the grace period or if an authority', () => {
    const due = [120, 121, RENEWAL_GRACE_S, RENEWAL_GRACE_S + 1].map((byS) => isDue(early(byS)))
    expect(due).toEqual([false, true, true, false])
    expect(isDue(early(RENEWAL_GRACE_S + 1, network.authority))).toBe(true)
  })

  test('is renewed within the grace period, and the new certificate takes effect', () => {
    expect(renew(early(RENEWAL_GRACE_S))).toMatchObject({
      proven: { certificate: { notBefore: NOW - 3600 } },
    })
    expect(refusal(renew(early(RENEWAL_GRACE_S + 1)))).toBe('by self: certificate-not-yet-valid')
  })

  test('is not replaced if it was revoked or not issued by an authority', () => {
    expect(isDue(early(3600, network.authority, REVOKED))).toBe(false)
    expect(refusal(renew(early(3600, undefined, REVOKED)))).toBe('by self: revoked')
    const { signer, membership } = early(3600)
    const certificate = network.certify(signer.publicKey, { notBefore: NOW + 3600 }, signer)
    const selfMade = { signer, membership: { ...membership, certificate } }
    expect(refusal(renew(selfMade))).toBe('by self: certificate-invalid')
  })
})
