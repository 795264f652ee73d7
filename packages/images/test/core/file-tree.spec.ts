import { expect, test } from 'vitest'
import {
  DEPTH_MAX,
  FileTree,
  NAME_BYTES_MAX,
  PATH_BYTES_MAX,
  walkTree,
} from '../../src/core/file-tree.ts'
import type { TarEntry } from '../../src/core/tar.ts'

const entry = (path: string, more: Partial<TarEntry> = {}): TarEntry => {
  return { path, type: 'file', mode: 0o644, uid: 0, gid: 0, bytes: 1, target: '', ...more }
}
const folder = (path: string, more: Partial<TarEntry> = {}): TarEntry => {
  return entry(path, { type: 'directory', mode: 0o755, ...more })
}
const link = (path: string, target: string): TarEntry => entry(path, { type: 'symlink', target })
const hardLink = (path: string, target: string): TarEntry => {
  return entry(path, { type: 'hardlink', target })
}

/** Builds a tree from layers. File contents are numbered by the position of their entry. */
function build(...layers: readonly (readonly TarEntry[])[]): FileTree {
  const tree = new FileTree()
  let content = 0
  for (const layer of layers) {
    tree.beginLayer()
    for (const one of layer) tree.add(one, content++)
  }
  return tree
}

/** Maps each path to its content number, or to a description if it is not a file. */
function list(...layers: readonly (readonly TarEntry[])[]): Record<string, number | string> {
  return Object.fromEntries(
    [...walkTree(build(...layers).root())].map(({ path, node }) => {
      if (node.type === 'file') return [path, node.content]
      return [path, node.type === 'symlink' ? `-> ${node.target}` : '/']
    }),
  )
}

test('later layers replace, add and hide entries', () => {
  expect(
    list(
      [
        folder('./'),
        folder('/'),
        folder('./a'),
        entry('./a/kept'),
        entry('./a/old'),
        entry('./b/c/deep'),
      ],
      [entry('a/.wh.old'), entry('a/kept'), entry('b/.wh.c'), entry('.wh.none')],
    ),
  ).toEqual({ a: '/', 'a/kept': 7, b: '/' })
})

test('an opaque directory hides its contents in lower layers, in any entry order', () => {
  const lower = [entry('a/old'), entry('a/sub/old')]
  const upper = [entry('a/new'), entry('a/sub/new'), entry('a/.wh..wh..opq')]
  const expected = { a: '/', 'a/new': 0, 'a/sub': '/', 'a/sub/new': 0 }
  for (const layer of [upper, upper.toReversed()]) {
    const found = list(lower, layer)
    expect(Object.keys(found).toSorted()).toEqual(Object.keys(expected))
  }
})

test('a directory that is whited out and recreated keeps only its new entries', () => {
  expect(list([entry('a/old')], [entry('a/new'), entry('.wh.a')])).toEqual({ a: '/', 'a/new': 1 })
  expect(list([entry('a')], [entry('a'), entry('.wh.a')])).toEqual({ a: 1 })
})

test('a directory can replace a file, and a file a directory', () => {
  expect(list([entry('a'), entry('b/c')], [folder('a'), entry('b')])).toEqual({ a: '/', b: 3 })
  expect(list([entry('a/b')], [folder('a', { mode: 0o700 })])).toEqual({ a: '/', 'a/b': 0 })
})

test('symlinks to directories are followed within the tree', () => {
  const links = [
    folder('usr/lib'),
    link('lib', 'usr/lib'),
    link('abs', '/usr'),
    link('up', 'lib/..'),
  ]
  expect(list(links, [entry('lib/a'), entry('abs/b'), entry('up/c')])).toEqual({
    ...{ usr: '/', 'usr/lib': '/', 'usr/lib/a': 4, 'usr/b': 5, 'usr/c': 6 },
    ...{ lib: '-> usr/lib', abs: '-> /usr', up: '-> lib/..' },
  })
})

test('paths resolve from the root, and .. cannot escape it', () => {
  const names = [entry('/a'), entry('../../b'), entry('none/../c'), hardLink('d', '/../a')]
  expect(list(names)).toEqual({ a: 0, b: 1, c: 2, d: 0 })
  const links = [link('a/up', '../../../b'), link('top', '/..'), entry('top/a/up/c')]
  expect(list(links)).toEqual({ a: '/', 'a/up': '-> ../../../b', top: '-> /..', b: '/', 'b/c': 2 })
})

test('finds a file through a symlink, as with /etc/passwd in Nix', () => {
  const tree = build([entry('store/passwd'), link('etc/passwd', '/store/passwd')])
  expect(tree.file('etc/passwd')?.content).toBe(0)
})

test('hard links share one node', () => {
  const [first, second] = walkTree(build([entry('a'), hardLink('b', 'a')]).root())
  expect(second?.node).toBe(first?.node)
})

test.each<[string, readonly TarEntry[], RegExp]>([
  ['a link to nothing', [link('a', '')], /link to nothing/],
  ['links in a circle', [link('a', 'b'), link('b', 'a'), entry('a/c')], /symlink loop/],
  ['a hard link to the outside', [hardLink('a', '../../etc/shadow')], /which is not a file/],
  ['a hard link to what is absolute', [hardLink('a', '/etc/shadow')], /which is not a file/],
  [
    'a hard link to what is not there',
    [hardLink('a', 'b')],
    /"a" is a link to "b", which is not a file/,
  ],
  ['a hard link to a folder', [folder('b'), hardLink('a', 'b')], /which is not a file/],
  ['an unknown type', [entry('a', { type: 'other' })], /type that no layer has/],
  ['an owner beyond the bound', [entry('a', { uid: 2 ** 32 })], /beyond 32 bits/],
  ['a file below a file', [entry('a'), entry('a/b')], /"a\/b" is not in a directory/],
  ['a root that is a file', [entry('./')], /its root is not a directory/],
  ['a whiteout of the folder above', [entry('a/.wh...')], /hides no file/],
  ['a whiteout of the folder itself', [entry('a/.wh..')], /hides no file/],
  ['a name beyond the bound', [entry('x'.repeat(NAME_BYTES_MAX + 1))], /more than 255 bytes/],
  ['a path beyond the bound', [entry('ab/'.repeat(PATH_BYTES_MAX))], /more than 4095 bytes/],
  ['a folder beyond the bound', [entry(`${'a/'.repeat(DEPTH_MAX)}b`)], /is nested too deeply/],
])('%s is refused', (_name, entries, message) => {
  expect(() => list(entries)).toThrow(message)
})

test('accepts the maximum name length and directory depth', () => {
  const name = 'x'.repeat(NAME_BYTES_MAX)
  expect(list([entry(name)])).toEqual({ [name]: 0 })
  const path = `${'a/'.repeat(DEPTH_MAX - 1)}b`
  expect(list([entry(path)])[path]).toBe(0)
})

test('rejects a path that exceeds the Linux limit once symlinks are resolved', () => {
  const name = 'x'.repeat(NAME_BYTES_MAX)
  const deep = `${name}/`.repeat(10)
  const layer = [folder(deep), link('a', deep), folder(`a/${deep}`), entry('a/b')]
  expect(() => list(layer)).toThrow(/more than 4095 bytes/)
})

test('accepts the maximum number of entries, and rejects one more', () => {
  const tree = new FileTree({ entriesMax: 2 })
  tree.add(entry('a'), 0)
  tree.add(entry('a'), 1)
  expect(() => {
    tree.add(entry('a'), 2)
  }).toThrow('it has more than 2 entries')
})

test('looks up files and creates directories', () => {
  const tree = build([entry('usr/etc/passwd'), link('etc', 'usr/etc')])
  expect(tree.file('etc/passwd')?.content).toBe(0)
  expect(tree.file('etc/group')).toBeUndefined()
  expect(tree.file('no/such')).toBeUndefined()
  tree.makeFolder('/etc/new/work')
  expect([...walkTree(tree.root())].map(({ path }) => path)).toContain('usr/etc/new/work')
  expect(() => {
    tree.makeFolder('/etc/passwd/x')
  }).toThrow(/a directory/)
})
