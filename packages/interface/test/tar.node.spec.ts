import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { packTar, paxHeader, TAR_END_BYTES, tarPadding } from '../src/tar.ts'

const MTIME = 1_700_000_000

/** Unpacks an archive with tar(1) into a new directory, and returns that directory. */
function unpack(input: Uint8Array): string {
  const directory = mkdtempSync(join(tmpdir(), 'tar-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const { status, stderr } = spawnSync('tar', ['-x', '-C', directory], { input })
  expect({ status, stderr: stderr.toString() }).toEqual({ status: 0, stderr: '' })
  return directory
}

it('tar(1) unpacks ustar files of sizes around the block size', () => {
  const files = [0, 1, 511, 512, 513, 2_000].map((size) => ({
    name: `logs/${size}`.padEnd(100, 'x'),
    bytes: Buffer.alloc(size, `content ${size}`),
  }))
  const directory = unpack(packTar(files, MTIME))
  for (const { name, bytes } of files) {
    expect(readFileSync(join(directory, name))).toEqual(bytes)
    const { mode, mtimeMs } = statSync(join(directory, name))
    expect([mode & 0o777, mtimeMs]).toEqual([0o600, MTIME * 1_000])
  }
})

it('refuses a name that does not fit in a ustar header', () => {
  const file = { name: 'x'.repeat(101), bytes: new Uint8Array() }
  expect(() => packTar([file], MTIME)).toThrow(RangeError)
})

it('tar(1) unpacks pax entries with long paths', () => {
  const path = 'x'.repeat(200)
  const directory = unpack(
    Buffer.concat([
      paxHeader({ path, mode: 0o600, size: 5, mtime: MTIME + 0.5 }),
      Buffer.from('hello'),
      tarPadding(5),
      paxHeader({ path: 'link', flag: '2', mode: 0o777, mtime: MTIME, target: path }),
      new Uint8Array(TAR_END_BYTES),
    ]),
  )
  expect(readlinkSync(join(directory, 'link'))).toBe(path)
  expect(readFileSync(join(directory, path), 'utf8')).toBe('hello')
})
