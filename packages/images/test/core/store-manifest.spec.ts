import { expect, test } from 'vitest'
import {
  filesOf,
  readManifest,
  type StoredImage,
  writeManifest,
} from '../../src/core/store-manifest.ts'
import { UnpackBudget } from '../../src/core/unpack-budget.ts'

const file = (letter: string) => ({ digest: letter.repeat(64), bytes: 7 })
const image = { kernel: file('a'), initrd: file('b'), kernelArguments: 'quiet', importedAt: 1 }
const images = new Map<string, StoredImage>([
  ['one', image],
  ['two', { ...image, disk: file('c') }],
])

test('a manifest round-trips, and lists files shared by images once', () => {
  expect(readManifest(writeManifest(images))).toEqual(images)
  expect([...filesOf(images).keys()].map(([letter]) => letter)).toEqual(['a', 'b', 'c'])
})

test.each([
  ['no JSON', '{'],
  ['a list', '[]'],
  ['another version', '{"version":2,"images":{}}'],
  ['an image that is none', '{"version":1,"images":{"a":1}}'],
  ['a digest that leads elsewhere', writeManifest(images).toString().replace('aaaa', '../a')],
])('rejects %s as a manifest', (_name, text) => {
  expect(readManifest(Buffer.from(text))).toBeUndefined()
})

test('allows unpacking up to the size and ratio limits, and rejects one byte more', () => {
  const limits = { bytesMax: 100, ratioMax: 3, freeBytes: 10 }
  const byRatio = new UnpackBudget(limits)
  byRatio.read(20)
  byRatio.unpack(70)
  expect(() => {
    byRatio.unpack(1)
  }).toThrow('it unpacks to more than 3 times its size')
  const byBytes = new UnpackBudget(limits)
  byBytes.read(1_000)
  byBytes.unpack(100)
  expect(() => {
    byBytes.unpack(1)
  }).toThrow('it unpacks to more than 100 bytes, which is all the free space')
})
