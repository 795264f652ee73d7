import { describe, expect, it } from 'vitest'
import type { NodeId } from '@mycelium/interface'
import {
  decodeLinkProof,
  encodeLinkProof,
  isSameMac,
  type LinkPurpose,
  macOf,
  resumeSecretOf,
  TOKEN_BYTES,
} from '../src/link-proof.ts'

const id = Uint8Array.from({ length: 16 }, (_, index) => index)
const secret = new Uint8Array(TOKEN_BYTES).fill(7)
const exporter = new Uint8Array(32).fill(9)
const ends = { from: 'a' as NodeId, to: 'b' as NodeId }
const proof = (purpose: LinkPurpose) => {
  return { purpose, id, mac: Uint8Array.from(macOf(secret, { purpose, id }, ends, exporter)) }
}

describe('link proof', () => {
  it('round-trips', () => {
    for (const purpose of ['introduce', 'resume', 'relay'] as const) {
      expect(decodeLinkProof(encodeLinkProof(proof(purpose)))).toEqual(proof(purpose))
    }
  })

  it('refuses a wrong length, protocol, version or purpose, and nonzero reserved bits', () => {
    const bytes = encodeLinkProof(proof('relay'))
    const refused = expect.objectContaining({ code: 'ERR_RHIZOMORPH_LINK_PROOF' }) as Error
    for (let at = 0; at < 8; at++) {
      const changed = Uint8Array.from(bytes)
      changed[at] = (changed[at] ?? 0) ^ 0x80
      expect(() => decodeLinkProof(changed), `byte ${at}`).toThrow(refused)
    }
    const sixth = Uint8Array.from(bytes)
    sixth[5] = 5
    expect(() => decodeLinkProof(sixth)).toThrow(refused)
    expect(() => decodeLinkProof(bytes.subarray(1))).toThrow(refused)
    expect(() => decodeLinkProof(Buffer.concat([bytes, Buffer.of(0)]))).toThrow(refused)
  })

  it('is invalid for any other secret, purpose, session, side or connection', () => {
    const about = { purpose: 'introduce', id } as const
    const own = macOf(secret, about, ends, exporter)
    const others = [
      macOf(new Uint8Array(TOKEN_BYTES), about, ends, exporter),
      macOf(secret, { ...about, purpose: 'resume' }, ends, exporter),
      macOf(secret, { ...about, id: new Uint8Array(16) }, ends, exporter),
      macOf(secret, about, { ...ends, from: 'c' as NodeId }, exporter),
      macOf(secret, about, { from: ends.to, to: ends.from }, exporter),
      macOf(secret, about, ends, new Uint8Array(32)),
    ]
    expect(isSameMac(own, macOf(secret, about, { ...ends }, exporter))).toBe(true)
    for (const other of others) expect(isSameMac(own, other)).toBe(false)
    expect(isSameMac(own, own.subarray(1))).toBe(false)
  })

  it('the secret for further links is derived from the token and its first connection', () => {
    const resume = resumeSecretOf(secret, exporter)
    expect(resume).toHaveLength(TOKEN_BYTES)
    expect(resumeSecretOf(secret, exporter)).toEqual(resume)
    expect(resumeSecretOf(secret, new Uint8Array(32))).not.toEqual(resume)
    expect(resumeSecretOf(new Uint8Array(TOKEN_BYTES), exporter)).not.toEqual(resume)
    expect(resume).not.toEqual(secret)
  })
})
