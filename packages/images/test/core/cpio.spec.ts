import { expect, test } from 'vitest'
import {
  CPIO_PATH_BYTES_MAX,
  type CpioEntry,
  cpioTrailer,
  cpioTree,
  writeCpio,
} from '../../src/core/cpio.ts'
import { ext4Script } from '../../src/core/ext4-script.ts'
import { FileTree, type FolderNode } from '../../src/core/file-tree.ts'

interface Read {
  readonly path: string
  readonly mode: number
  readonly device: string
  readonly content: string
}

/**
 * Reads a cpio archive. It follows the kernel's documentation and shares no code with the writer.
 */
function readCpio(archive: Uint8Array): Read[] {
  const text = Buffer.from(archive).toString('latin1')
  const entries: Read[] = []
  for (let at = 0; ;) {
    expect(text.slice(at, at + 6)).toBe('070701')
    const fields = Array.from({ length: 13 }, (_unused, index) =>
      Number.parseInt(text.slice(at + 6 + index * 8, at + 14 + index * 8), 16),
    )
    const [, mode = 0, , , , , size = 0, , , major, minor, nameLength = 0] = fields
    const path = text.slice(at + 110, at + 110 + nameLength - 1)
    const start = align(at + 110 + nameLength)
    if (path === 'TRAILER!!!') return entries
    entries.push({
      path,
      mode,
      device: `${major}:${minor}`,
      content: Buffer.from(archive.subarray(start, start + size)).toString(),
    })
    at = align(start + size)
  }
}

function align(offset: number): number {
  return Math.ceil(offset / 4) * 4
}

test('all entry types round-trip', () => {
  const entries: CpioEntry[] = [
    { type: 'directory', path: 'dev', mode: 0o755 },
    { type: 'character-device', path: 'dev/console', mode: 0o600, major: 5, minor: 1 },
    { type: 'file', path: 'init', mode: 0o755, content: Buffer.from('hello') },
    { type: 'symlink', path: 'bin', target: 'usr/bin' },
  ]
  const archive = writeCpio(entries)
  expect(archive.length % 4).toBe(0)
  expect(readCpio(archive)).toEqual([
    { path: 'dev', mode: 0o040_755, device: '0:0', content: '' },
    { path: 'dev/console', mode: 0o020_600, device: '5:1', content: '' },
    { path: 'init', mode: 0o100_755, device: '0:0', content: 'hello' },
    { path: 'bin', mode: 0o120_777, device: '0:0', content: 'usr/bin' },
  ])
})

test('equal entries give equal bytes', () => {
  const entries: CpioEntry[] = [{ type: 'file', path: 'a', mode: 0o644, content: Buffer.from('b') }]
  expect(writeCpio(entries)).toEqual(writeCpio(entries))
})

test('accepts the longest path; rejects longer, absolute, empty and duplicate ones', () => {
  const file = (path: string): CpioEntry => ({
    type: 'file',
    path,
    mode: 0o644,
    content: new Uint8Array(),
  })
  const longest = 'x'.repeat(CPIO_PATH_BYTES_MAX)
  expect(readCpio(writeCpio([file(longest)]))[0]?.path).toBe(longest)
  expect(() => writeCpio([file(`${longest}x`)])).toThrow(/^path must have at most 4095 bytes/)
  for (const path of ['', '/init']) {
    expect(() => writeCpio([file(path)])).toThrow(/^path must be relative and not empty/)
  }
  expect(() => writeCpio([file('a'), file('a')])).toThrow('entries name a twice')
})

/** Builds a directory with a hard-linked file and a symlink, all owned by another user. */
function smallTree(): FolderNode {
  const tree = new FileTree()
  const owned = { mode: 0o640, uid: 7, gid: 8, bytes: 0, target: '' }
  tree.add({ ...owned, path: 'a "b"', type: 'directory' }, 0)
  tree.add({ ...owned, path: 'a "b"/file', type: 'file', bytes: 5 }, 1)
  tree.add({ ...owned, path: 'same', type: 'hardlink', target: 'a "b"/file' }, 2)
  tree.add({ ...owned, path: 'link', type: 'symlink', target: 'x y' }, 3)
  return tree.root()
}

test('stores the content of a hard-linked file only once', () => {
  const parts = [...cpioTree(smallTree(), 'root', 9), cpioTrailer()]
  expect(parts.filter((part) => !(part instanceof Uint8Array))).toEqual([{ content: 1, bytes: 5 }])
  const archive = parts.map((part) => (part instanceof Uint8Array ? part : Buffer.from('hello')))
  expect(readCpio(Buffer.concat(archive))).toMatchObject([
    { path: 'root/a "b"', mode: 0o040_640 },
    { path: 'root/a "b"/file', mode: 0o100_640, content: 'hello' },
    { path: 'root/same', mode: 0o100_640, content: '' },
    { path: 'root/link', mode: 0o120_640, content: 'x y' },
  ])
})

test('turns a file tree into commands that populate an ext4 disk', () => {
  const script = [...ext4Script(smallTree(), (content) => `/tmp/my files/${content}`)]
  expect(script.filter((line) => !line.startsWith('set_inode_field'))).toEqual([
    ...['rmdir /lost+found', 'cd /', 'mkdir "a ""b"""', 'cd "/a ""b"""'],
    ...['write "/tmp/my files/1" "file"', 'cd "/"', 'mknod "same" p', 'rm "/same"'],
    ...['ln "/a ""b""/file" "same"'],
    'symlink "link" "x y"',
  ])
  expect(script).toContain('set_inode_field "/a ""b""/file" links_count 2')
  expect(script).toContain('set_inode_field "/link" uid 7')
})
