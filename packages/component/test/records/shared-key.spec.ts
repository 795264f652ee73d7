import { createSigner, nodeIdOf } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { keyHolders, openSharedKey, shareKey } from '../../src/records.ts'

const holder = (number: number) => {
  const seed = new Uint8Array(32).fill(number)
  return { seed, self: nodeIdOf(createSigner(seed).publicKey) }
}
const [ann, bob, cat] = [holder(1), holder(2), holder(3)]
const secret = Buffer.from('secret')
const purpose = 'key of volume 1'
const copies = shareKey(secret, { purpose, copies: {} }, [ann.self, bob.self])

it('opens for each holder, and only for its purpose', () => {
  for (const one of [ann, bob]) expect(openSharedKey({ purpose, copies }, one, '')).toEqual(secret)
  expect(() => openSharedKey({ purpose: 'other', copies }, ann, '')).toThrow('another node or')
  expect(() => openSharedKey({ purpose, copies }, cat, 'volume data')).toThrow(
    'this node has not got the key of volume data yet',
  )
})

it('keeps the copies of holders, adds new holders and drops revoked ones', () => {
  const holders = keyHolders(copies, [cat.self, bob.self], (node) => node === bob.self)
  expect(holders).toEqual([ann.self, cat.self])
  const next = shareKey(secret, { purpose, copies }, holders)
  expect(next).toEqual({ [ann.self]: copies[ann.self], [cat.self]: expect.any(String) })
  expect(openSharedKey({ purpose, copies: next }, cat, '')).toEqual(secret)
})
