import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import {
  certifyNodeKey,
  createNodeCertificate,
  fingerprintOf,
  publicKeyIn,
  SEED_BYTES,
} from '../src/self-signed-certificate.ts'

const seed = Uint8Array.from({ length: SEED_BYTES }, (_, index) => index)

describe('node certificate', () => {
  it('for an existing key is a new certificate with the same key', () => {
    const [one, other] = [certifyNodeKey('node', seed), certifyNodeKey('node', seed)]
    expect(one.fingerprint).toBe(other.fingerprint)
    expect(one.certificate).not.toBe(other.certificate) // The serial numbers differ.
    const certificate = new X509Certificate(one.certificate)
    expect(certificate.subject).toBe('CN=node')
    expect(certificate.verify(certificate.publicKey)).toBe(true)
    expect(fingerprintOf(certificate)).toBe(one.fingerprint)
    const signature = sign(null, seed, createPrivateKey(one.privateKey))
    expect(verify(null, seed, certificate.publicKey, signature)).toBe(true)
  })

  it('the public key derived from a seed matches RFC 8032, section 7.1, test 1', () => {
    const hex = '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60'
    const { certificate } = certifyNodeKey('node', Buffer.from(hex, 'hex'))
    expect(Buffer.from(publicKeyIn(new X509Certificate(certificate)) ?? []).toString('hex')).toBe(
      'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a',
    )
  })

  it('accepts seeds and names within their limits', () => {
    expect(() => certifyNodeKey('node', seed.subarray(1))).toThrow(/seed must have 32 bytes/)
    expect(() => certifyNodeKey('node', new Uint8Array(SEED_BYTES + 1))).toThrow(RangeError)
    expect(() => createNodeCertificate('')).toThrow(/name must have 1..64 bytes, got 0/)
    expect(() => createNodeCertificate('é'.repeat(33))).toThrow(/got 66/)
    expect(createNodeCertificate('n'.repeat(64)).fingerprint).toMatch(/^[0-9a-f]{64}$/)
  })
})
