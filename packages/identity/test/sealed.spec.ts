/** Tests secrets that are encrypted for one node and one purpose. */
import { expect, it } from 'vitest'
import { createSigner, nodeIdOf, openSealed, sealForNode } from '../src/index.ts'

const secret = Buffer.from('open sesame')
const refused = expect.objectContaining({ code: 'ERR_IDENTITY_DOCUMENT' }) as Error

function holder(number: number) {
  const seed = new Uint8Array(32).fill(number)
  return { seed, node: nodeIdOf(createSigner(seed).publicKey), purpose: 'test' }
}

it('a sealed message opens only for its node and purpose', () => {
  for (let number = 0; number < 32; number++) {
    const one = holder(number)
    const sealed = sealForNode(secret, one)
    expect(openSealed(sealed, one)).toEqual(secret)
    expect(sealForNode(secret, one)).not.toEqual(sealed)
    expect(() => openSealed(sealed, holder(number + 1))).toThrow(refused)
    expect(() => openSealed(sealed, { ...one, purpose: 'other' })).toThrow(refused)
  }
})

it('a sealed message does not open if a byte is changed or missing', () => {
  const one = holder(1)
  const sealed = sealForNode(secret, one)
  for (const [at, byte] of sealed.entries()) {
    expect(() => openSealed(sealed.with(at, byte ^ 0x80), one)).toThrow(refused)
    expect(() => openSealed(sealed.subarray(0, at), one)).toThrow(refused)
  }
})

it('a message sealed by the first version still opens', () => {
  const kept = 'AV/pmpX7Ymr/47buPYakVzEqfZeiapBHs5kPNQYl7q0uO2BOuGDEQAUdfvLqS/mP5nfLbCU8+nRfX4qn'
  expect(openSealed(Buffer.from(kept, 'base64'), holder(1))).toEqual(secret)
})
