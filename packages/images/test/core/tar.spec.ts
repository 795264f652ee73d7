import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { SPARSE_MAP_BYTES_MAX } from '../../src/core/sparse-file.ts'
import { TAR_RECORD_BYTES_MAX, type TarEntry, TarReader } from '../../src/core/tar.ts'
import { type Entry, folder, hardLink, link, tar } from '../archive-kit.ts'

interface Read extends Pick<TarEntry, 'path' | 'type' | 'mode' | 'target'> {
  readonly content: string
}

function read(archive: Uint8Array, chunkBytes: number = archive.length): Read[] {
  const reader = new TarReader()
  const entries: { entry: TarEntry; content: string }[] = []
  for (let at = 0; at < archive.length; at += chunkBytes) {
    for (const part of reader.push(archive.subarray(at, at + chunkBytes))) {
      const last = entries.at(-1)
      if (part.type === 'entry') entries.push({ entry: part.entry, content: '' })
      else if (last) {
        last.content = last.content.padEnd(part.at, '\0') + Buffer.from(part.bytes).toString()
      }
    }
  }
  reader.end()
  return entries.map(({ entry: { path, type, mode, target }, content }) => {
    return { path, type, mode, target, content }
  })
}

test('reads all entry types, in chunks of any size', () => {
  const archive = tar([
    folder('etc/'),
    { path: 'etc/hosts', content: 'localhost' },
    { path: 'etc/empty', mode: 0o4755 },
    link('etc/link', 'hosts'),
    hardLink('etc/same', 'etc/hosts'),
    { path: 'dev/null', flag: '3' },
    { path: 'old/', flag: '\0' },
  ])
  const entries = read(archive)
  expect(entries).toEqual([
    { path: 'etc/', type: 'directory', mode: 0o755, target: '', content: '' },
    { path: 'etc/hosts', type: 'file', mode: 0o644, target: '', content: 'localhost' },
    { path: 'etc/empty', type: 'file', mode: 0o4755, target: '', content: '' },
    { path: 'etc/link', type: 'symlink', mode: 0o644, target: 'hosts', content: '' },
    { path: 'etc/same', type: 'hardlink', mode: 0o644, target: 'etc/hosts', content: '' },
    { path: 'dev/null', type: 'character-device', mode: 0o644, target: '', content: '' },
    { path: 'old/', type: 'directory', mode: 0o644, target: '', content: '' },
  ])
  for (const bytes of [1, 7, 511, 512, 513]) expect(read(archive, bytes)).toEqual(entries)
})

test.each(['gnu', 'pax', 'ustar'])("reads GNU tar's %s format", (format) => {
  const root = mkdtempSync(join(tmpdir(), 'tar-'))
  onTestFinished(() => {
    rmSync(root, { recursive: true })
  })
  // ustar splits a long path in two fields. Other formats truncate it in the header, here in the
  // middle of a character.
  const name = format === 'ustar' ? `${'f'.repeat(90)}/${'g'.repeat(90)}` : `f${'ü'.repeat(120)}`
  mkdirSync(join(root, dirname(name)), { recursive: true })
  writeFileSync(join(root, name), 'long')
  const target = format === 'ustar' ? 'x' : 't'.repeat(300)
  symlinkSync(target, join(root, 'link'))
  const archive = execFileSync('tar', [`--format=${format}`, '-cf', '-', name, 'link'], {
    cwd: root,
  })
  expect(read(archive)).toMatchObject([
    { path: name, type: 'file', content: 'long' },
    { path: 'link', type: 'symlink', target },
  ])
})

const record = (key: string, value: string): string => {
  const rest = ` ${key}=${value}\n`
  const length = rest.length + String(rest.length + 2).length
  return `${length}${rest}`
}
const withRecord = (content: string): Entry[] => [
  { path: 'record', flag: 'x', content },
  { path: 'file', content: 'abc' },
]

const sparse = (content: string): Entry[] => [
  { path: 'record', flag: 'x', content: record('GNU.sparse.realsize', '9') },
  { path: 'file', content },
]

test('reads a sparse file, in chunks of any size', () => {
  const archive = tar(sparse(`${'3\n0\n0\n1\n2\n8\n1\n'.padEnd(512, '\0')}abc`))
  for (const bytes of [1, 513, archive.length]) {
    expect(read(archive, bytes)).toMatchObject([{ content: '\0ab\0\0\0\0\0c' }])
  }
})

test.each<[string, readonly Entry[], RegExp]>([
  ['attributes without a length', withRecord('path=x\n'), /invalid attributes/],
  ['attributes that are longer than they are', withRecord('99 path=x\n'), /invalid attributes/],
  ['a size that is none', withRecord(record('size', '-1')), /"-1" is not a number/],
  ['an old sparse file', withRecord(record('GNU.sparse.size', '1')), /sparse files/],
  ['a map of holes that is none', sparse('x'), /sparse file that is damaged/],
  ['a piece behind the end', sparse(`${'1\n8\n2\n'.padEnd(512, '\0')}ab`), /sparse file/],
  ['more than the pieces', sparse(`${'1\n8\n1\n'.padEnd(512, '\0')}ab`), /sparse file/],
  ['a map without end', sparse('9999999\n'.repeat(SPARSE_MAP_BYTES_MAX / 8 + 1)), /sparse file/],
])('%s is refused', (_name, entries, message) => {
  expect(() => read(tar(entries))).toThrow(message)
})

test('pax attributes override the header', () => {
  expect(read(tar(withRecord(record('path', 'other') + record('mtime', '1.5'))))).toMatchObject([
    { path: 'other', content: 'abc' },
  ])
})

test('accepts a record at the size limit, and rejects one byte more', () => {
  const entry = (bytes: number): Buffer => {
    return tar([{ path: 'L', flag: 'L', content: Buffer.alloc(bytes) }, { path: 'file' }])
  }
  expect(read(entry(TAR_RECORD_BYTES_MAX))).toHaveLength(1)
  expect(() => read(entry(TAR_RECORD_BYTES_MAX + 1))).toThrow(/attributes of 1048577 bytes/)
})

test('accepts an archive without an end marker if that is optional', () => {
  const archive = tar([{ path: 'file', content: 'content' }])
  const end = (bytes: number) => () => {
    const reader = new TarReader()
    for (const part of reader.push(archive.subarray(0, bytes))) expect(part).toBeDefined()
    reader.end('optional')
  }
  for (const bytes of [0, 512 + 7, 1_024, archive.length]) expect(end(bytes)).not.toThrow()
  for (const bytes of [100, 512, 512 + 6]) expect(end(bytes)).toThrow('it is truncated')
})

test('rejects a truncated or corrupt archive', () => {
  const archive = tar([{ path: 'file', content: 'content' }])
  for (const length of [0, 100, 512, 600, 1_024]) {
    expect(() => read(archive.subarray(0, length))).toThrow('it is truncated')
  }
  const bad = Buffer.from(archive)
  bad[3] = 0x58
  expect(() => read(bad)).toThrow('it is not a tar archive, or is damaged')
})
