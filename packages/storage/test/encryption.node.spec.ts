import { randomBytes } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { encrypt } from '../src/cipher.ts'
import { A, B, C, holds, ID, MIB, Network } from './storage-kit.ts'

const key = randomBytes(64)
const text = Buffer.alloc(2 * MIB, 'the same secret ')
const refusal = { code: 'ERR_STORAGE_KEY' }

let network: Network
beforeEach(async () => {
  network = await Network.of([A, B, C])
  await network.engine(A).create(ID, { sizeBytes: 8 * MIB, key }, [A, B])
})
afterEach(() => network[Symbol.asyncDispose]())

test('blocks are XTS-AES-256: the beginning of vector 10 of IEEE 1619', () => {
  const digits =
    '2718281828459045235360287471352662497757247093699959574966967627' +
    '3141592653589793238462643383279502884197169399375105820974944592'
  const block = Buffer.from(Uint8Array.from({ length: 4096 }, (_, at) => at))
  encrypt(Buffer.from(digits, 'hex'), 0xff * 4096, block)
  expect(block.toString('hex', 0, 16)).toBe('1c3b3a102f770386e4836c99e370cf9b')
})

test('no two encrypted blocks are equal, even across two volumes with the same key', async () => {
  const engine = network.engine(A)
  await engine.create('other', { sizeBytes: 8 * MIB, key }, [C])
  for (const id of [ID, 'other']) {
    const volume = await engine.open(id, { writer: await engine.acquire(id) }, { key })
    await volume.write(0, text, { fua: true })
  }
  const stored = Buffer.concat(
    [B, C].map((node) => readFileSync(network.fileOf(node)).subarray(0, text.length)),
  )
  const blocks = new Set<string>()
  for (let at = 0; at < stored.length; at += 4096) blocks.add(stored.toString('hex', at, at + 16))
  expect(blocks.size).toBe(stored.length / 4096)
  expect(stored.includes('secret')).toBe(false)
})

test('discarded blocks read as zeroes and use no space', async () => {
  const volume = await network.open(A, { key })
  await volume.write(0, text)
  await volume.discard(0, MIB)
  await volume.flush()
  expect(await holds(volume, 0, Buffer.from(text).fill(0, 0, MIB))).toBe(true)
  expect(statSync(network.fileOf(B)).blocks * 512).toBeLessThan(1.5 * MIB)
})

test('without its key a volume can be repaired, moved and grown, but not accessed', async () => {
  const first = await network.open(A, { key })
  await first.write(0, text, { fua: true })
  await network.spoil(B, 5_000)
  const locked = await network.open(B)
  await expect(holds(locked, 0, text)).rejects.toMatchObject(refusal)
  await expect(locked.write(0, text)).rejects.toMatchObject(refusal)
  await expect(locked.discard(0, MIB)).rejects.toMatchObject(refusal)
  expect(await locked.scrub()).toMatchObject({ lostBytes: 0 })
  await locked.moveTo([C])
  await locked.resize(16 * MIB)
  expect(await holds(await network.open(C, { key }), 0, text)).toBe(true)
})

test('a rejected key changes nothing', async () => {
  const engine = network.engine(A)
  const before = await engine.status(ID)
  await expect(network.open(A, { key: randomBytes(64) })).rejects.toMatchObject(refusal)
  await expect(engine.attach(ID, network.writer!)).rejects.toMatchObject(refusal)
  expect(await engine.status(ID)).toEqual(before)
  const create = (wrong: Uint8Array) => engine.create('other', { sizeBytes: MIB, key: wrong }, [A])
  await expect(create(randomBytes(32))).rejects.toThrow('64 random bytes')
  await expect(create('x'.repeat(64) as never)).rejects.toThrow('Uint8Array, got a string')
})
