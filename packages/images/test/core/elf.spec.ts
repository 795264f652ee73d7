import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ELF_LIBRARIES_MAX, readElfNeeds } from '../../src/core/elf.ts'

/**
 * The address at which the test file's one segment is mapped. The builder below follows elf(5) and
 * shares no code with the reader.
 */
const BASE = 0x40_0000

function elf(interpreter: string | undefined, libraries: readonly string[]): Buffer {
  const names = Buffer.from(`\0${[interpreter ?? '', ...libraries].join('\0')}\0`)
  const segments = interpreter === undefined ? 2 : 3
  const namesAt = 64 + segments * 56
  const dynamicAt = namesAt + names.length
  const file = Buffer.alloc(dynamicAt + (libraries.length + 2) * 16)
  Buffer.from([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]).copy(file)
  file.writeBigUInt64LE(64n, 32)
  file.writeUInt16LE(56, 54)
  file.writeUInt16LE(segments, 56)
  const segment = (index: number, type: number, offset: number, bytes: number): void => {
    const at = 64 + index * 56
    file.writeUInt32LE(type, at)
    file.writeBigUInt64LE(BigInt(offset), at + 8)
    file.writeBigUInt64LE(BigInt(BASE + offset), at + 16)
    file.writeBigUInt64LE(BigInt(bytes), at + 32)
  }
  segment(0, 1, 0, file.length)
  segment(1, 2, dynamicAt, file.length - dynamicAt)
  if (interpreter !== undefined) segment(2, 3, namesAt + 1, interpreter.length + 1)
  names.copy(file, namesAt)
  let name = 2 + (interpreter ?? '').length
  const entries = [[5n, BigInt(BASE + namesAt)]]
  for (const library of libraries) {
    entries.push([1n, BigInt(name)])
    name += library.length + 1
  }
  for (const [index, [tag = 0n, value = 0n]] of entries.entries()) {
    file.writeBigInt64LE(tag, dynamicAt + index * 16)
    file.writeBigUInt64LE(value, dynamicAt + index * 16 + 8)
  }
  return file
}

test('reads the dependencies of programs and libraries, and ignores non-ELF files', () => {
  expect(readElfNeeds(elf('/lib64/ld.so', ['libc.so.6', 'libm.so.6']))).toEqual({
    interpreter: '/lib64/ld.so',
    libraries: ['libc.so.6', 'libm.so.6'],
  })
  expect(readElfNeeds(elf(undefined, ['libc.so.6']))).toEqual({ libraries: ['libc.so.6'] })
  expect(readElfNeeds(elf(undefined, []))).toEqual({ libraries: [] })
  expect(readElfNeeds(Buffer.from('#!/bin/sh\n'))).toBeUndefined()
  expect(readElfNeeds(new Uint8Array())).toBeUndefined()
})

test('accepts the maximum number of libraries, and rejects one more', () => {
  const names = Array.from({ length: ELF_LIBRARIES_MAX }, (_unused, index) => `lib${index}`)
  expect(readElfNeeds(elf(undefined, names))?.libraries).toEqual(names)
  expect(() => readElfNeeds(elf(undefined, [...names, 'more']))).toThrow(/more than 1024 libraries/)
})

test('a corrupt file throws no error other than RangeError', async () => {
  const good = elf('/lib64/ld.so', ['libc.so.6', 'libm.so.6'])
  const damage = fc.array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { maxLength: 8 })
  await fc.assert(
    fc.property(damage, fc.nat(good.length), (changes, length) => {
      const bad = Buffer.from(good)
      for (const [at, value] of changes) bad[at] = value
      try {
        readElfNeeds(bad.subarray(0, length))
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError)
      }
    }),
  )
})
