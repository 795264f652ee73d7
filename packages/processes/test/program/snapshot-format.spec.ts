import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { decodeSnapshot } from '../../src/program/snapshot-format.ts'
import { checkStoredFormats } from './kit/exerciser.ts'

const stored = readFileSync(new URL('vectors/exerciser-1.snapshot', import.meta.url))

it('takes the stored snapshot of format 1 again, and continues from it', checkStoredFormats)

it('leaves out zeros', () => {
  expect(decodeSnapshot(stored).memory.length).toBeGreaterThan(100 * stored.length)
})

it.each([
  ['another file', Buffer.from('hello'), /not a snapshot/],
  ['a later format', stored.with(4, 2), /unknown format 2/],
  ['a truncated number', stored.subarray(0, -1), /damaged/],
  ['a truncated block', stored.subarray(0, 2000), /damaged/],
  ['further bytes', Buffer.concat([stored, Buffer.of(0)]), /damaged/],
  ['an endless number', Buffer.from(stored).fill(0xff, 5), /damaged/],
  ['a huge length', Buffer.from(stored).fill(0xff, 6, 12), /damaged/],
])('refuses %s', (_name, bytes, message) => {
  expect(() => decodeSnapshot(bytes)).toThrow(message)
})
