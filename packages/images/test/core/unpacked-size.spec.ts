import { expect, test } from 'vitest'
import { writeCpio } from '../../src/core/cpio.ts'
import { leastMemoryBytes, UnpackedSize } from '../../src/core/unpacked-size.ts'

const file = (path: string, bytes: number) => {
  return { type: 'file', path, mode: 0o644, content: new Uint8Array(bytes) } as const
}

test('sums the pages of all files, however the archive is split', () => {
  const archive = writeCpio([
    { type: 'directory', path: 'a', mode: 0o755 },
    ...[file('a/empty', 0), file('a/one', 1), file('a/page', 4_096), file('odd', 4_097)],
  ])
  for (const length of [1, 7, 109, 110, 4_096, archive.length]) {
    const size = new UnpackedSize()
    for (let at = 0; at < archive.length; at += length) size.push(archive.subarray(at, at + length))
    expect(size.bytes, `in parts of ${length}`).toBe(4 * 4_096)
  }
})

test('returns undefined for an unreadable archive', () => {
  const size = new UnpackedSize()
  size.push(new Uint8Array(200))
  expect(size.bytes).toBeUndefined()
})

test('assumes that files may use half of the memory that the kernel leaves', () => {
  // Debian 12 gives them 42,944 KiB of 128 MiB, and 493,856 KiB of 1 GiB.
  const mebibytes = (kibibytes: number): number => leastMemoryBytes(kibibytes * 1_024, 0) / 2 ** 20
  expect(mebibytes(42_944)).toBeLessThanOrEqual(128)
  expect(mebibytes(42_944)).toBeGreaterThan(124)
  expect(mebibytes(493_856)).toBeLessThanOrEqual(1_024)
  expect(mebibytes(493_856)).toBeGreaterThan(1_000)
})
