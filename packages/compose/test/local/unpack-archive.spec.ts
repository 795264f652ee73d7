import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { paxHeader, TAR_END_BYTES, type TarHeader, tarPadding } from '@mycelium/interface/tar'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { ArchiveUnpacker } from '../../src/local/unpack-archive.ts'

type Entry = Omit<TarHeader, 'mode'> & { readonly mode?: number; readonly text?: string }

let base: string
let warnings: string[]
const at = (path: string): string => join(base, path)
const directory = (path: string): Entry => ({ path, flag: '5', mode: 0o755 })
const file = (path: string): Entry => ({ path, text: 'new' })
const symlink = (path: string, target: string): Entry => ({ path, flag: '2', target })
const hardlink = (path: string, target: string): Entry => ({ path, flag: '1', target })
const tree = (path: string): string[] =>
  fs.readdirSync(at(path), { recursive: true, encoding: 'utf8' }).sort()

function archiveOf(entries: readonly Entry[]): Buffer {
  const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, mtime: 86_400.5 }
  const parts = entries.flatMap(({ text = '', mode = 0o644, ...header }) => [
    paxHeader({ ...owner, ...header, mode, size: text.length }),
    Buffer.from(text),
    tarPadding(text.length),
  ])
  return Buffer.concat([...parts, new Uint8Array(TAR_END_BYTES)])
}

function unpackerOf(destination: string, sourceName = 'data'): ArchiveUnpacker {
  const warn = (line: string): void => void warnings.push(line)
  return new ArchiveUnpacker({ destination: `${base}/${destination}`, sourceName, warn })
}

function unpack(entries: readonly Entry[], destination: string, sourceName?: string): void {
  using unpacker = unpackerOf(destination, sourceName)
  unpacker.push(archiveOf(entries))
  unpacker.finish()
}

beforeEach(() => {
  base = fs.mkdtempSync(join(tmpdir(), 'mycelium-unpack-'))
  warnings = []
  for (const name of ['target', 'outside']) fs.mkdirSync(at(name), 0o711)
  fs.writeFileSync(at('outside/secret'), 'old')
})
afterEach(() => fs.rmSync(base, { recursive: true }))

it('stores the source into a directory, as a new path, or as contents', () => {
  const entries = [directory('any/'), file('any/a')]
  unpack(entries, 'target')
  unpack(entries, 'target/copy')
  unpack(entries, 'target', '.')
  unpack([file('any')], 'target/copy/b')
  expect(tree('target')).toEqual(['a', 'copy', 'copy/a', 'copy/b', 'data', 'data/a'])
  expect(fs.statSync(at('target')).mode & 0o777).toBe(0o711)
  expect(fs.statSync(at('target/data')).mtimeMs).toBe(86_400_500)
  expect(() => unpack(entries, 'target/a')).toThrow('is a file')
  expect(() => unpack([file('any')], 'target/missing/')).toThrow('is not a directory')
  expect(() => unpack(entries, 'target/missing/deep')).toThrow('does not exist')
  expect(() => unpack([directory('x/'), file('x/copy')], 'target', '.')).toThrow('not replaced')
})

it.each<[string, () => Entry[]]>([
  ['a path with ..', () => [directory('d/'), file('d/../../outside/secret')]],
  ['a path through a link', () => [directory('d/'), symlink('d/l', at('outside')), file('d/l/x')]],
  ['a link as the root', () => [symlink('d', at('outside')), file('d/secret')]],
  ['a second root', () => [directory('d/'), symlink('d', at('outside'))]],
  [
    'a directory over a link',
    () => [directory('d/'), symlink('d/l', at('outside')), directory('d/l/'), file('d/l/x')],
  ],
  ['a hard link with ..', () => [directory('d/'), hardlink('d/h', 'd/../../outside/secret')]],
  [
    'a hard link through a link',
    () => [directory('d/'), symlink('d/l', at('outside')), hardlink('d/h', 'd/l/secret')],
  ],
])('refuses %s', (_, entries) => {
  expect(() => unpack(entries(), 'target')).toThrow(/outside the copied|not replaced/)
  expect(tree('outside')).toEqual(['secret'])
  expect(fs.readFileSync(at('outside/secret'), 'utf8')).toBe('old')
  expect(fs.statSync(at('outside/secret')).nlink).toBe(1)
})

it('replaces a link instead of writing through it', () => {
  fs.symlinkSync(at('outside/secret'), at('target/a'))
  unpack([directory('./'), file('./a')], 'target', '.')
  expect(fs.readFileSync(at('target/a'), 'utf8')).toBe('new')
  expect(fs.readFileSync(at('outside/secret'), 'utf8')).toBe('old')
})

it('creates no device and no set-user-ID program', () => {
  const program = { ...file('d/program'), mode: 0o6755 }
  unpack([directory('d/'), program, { path: 'd/disk', flag: '4' }], 'target', '.')
  expect(tree('target')).toEqual(['program'])
  expect(fs.statSync(at('target/program')).mode & 0o7777).toBe(0o755)
  expect(warnings).toHaveLength(2)
})

it('keeps the old file, and leaves no part of the new one, if the archive is cut', () => {
  {
    using unpacker = unpackerOf('outside/secret')
    unpacker.push(archiveOf([{ path: 'a', text: 'x'.repeat(5_000) }]).subarray(0, 4_000))
    expect([unpacker.hasBegun, unpacker.isEnded]).toEqual([true, false])
  }
  expect(tree('outside')).toEqual(['secret'])
  expect(fs.readFileSync(at('outside/secret'), 'utf8')).toBe('old')
})
