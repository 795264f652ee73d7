/** Checks that a malicious archive is either refused or yields a tree that no path escapes. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { checkRawDisk, readQcow2Bytes } from '../../src/core/disk-format.ts'
import { decodePath, encodePath } from '../../src/core/file-name.ts'
import { FileTree, walkTree } from '../../src/core/file-tree.ts'
import { readConfig, readDockerManifest, readIndex, readManifest } from '../../src/core/oci.ts'
import { Refusal } from '../../src/core/refusal.ts'
import { type TarPart, TarReader } from '../../src/core/tar.ts'
import { type Entry, tar } from '../archive-kit.ts'

/** Returns whether `use` accepted its input. Any error other than a refusal fails the test. */
function isTaken(use: () => void): boolean {
  try {
    use()
    return true
  } catch (error) {
    expect(error).toBeInstanceOf(Refusal)
    return false
  }
}

const parts = fc.constantFrom('a', 'b', 'etc', '..', '.', '', '.wh.a', '.wh..wh..opq', '.wh...')
const path = fc.array(parts, { maxLength: 4 }).map((names) => names.join('/'))
const entry: fc.Arbitrary<Entry> = fc.record({
  path,
  target: path,
  flag: fc.constantFrom('0', '0', '1', '2', '2', '5', '5', '3', 'x', 'L', 'K', 'g'),
  content: fc.oneof(path, fc.string({ maxLength: 40 })),
})
const layers = fc.array(fc.array(entry, { maxLength: 12 }), { maxLength: 3 })

test('layers with arbitrary entries yield only safe paths', async () => {
  let taken = 0
  await fc.assert(
    fc.property(layers, (all) => {
      const tree = new FileTree()
      for (const layer of all) {
        tree.beginLayer()
        // Add entries one by one, so that a refused entry does not hide the later ones.
        for (const one of layer) {
          const isGood = isTaken(() => {
            for (const part of new TarReader().push(tar([one]))) {
              if (part.type === 'entry') tree.add(part.entry, 0)
            }
          })
          if (isGood) taken++
        }
      }
      for (const { path: found, node } of walkTree(tree.root())) {
        expect(found.split('/')).not.toContain('..')
        expect(found).not.toMatch(/^\/|\/\/|(^|\/)\.wh\./)
        if (node.type === 'symlink') expect(node.target).not.toBe('')
      }
    }),
  )
  expect(taken).toBeGreaterThan(100)
})

test('corrupt archives yield the same entries in chunks of any size', async () => {
  const good = tar([
    { path: 'L', flag: 'L', content: 'long name' },
    { path: 'x', flag: 'x', content: '12 path=abc\n' },
    { path: 'file', content: 'content' },
    { path: 'link', flag: '2', target: 'file' },
  ])
  const damage = fc.array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { maxLength: 4 })
  await fc.assert(
    fc.property(
      damage,
      fc.integer({ min: 1, max: 2_000 }),
      fc.nat(good.length),
      (at, step, end) => {
        const bad = Buffer.from(good)
        for (const [offset, value] of at) bad[offset] = value
        // Recompute the checksums, as an attacker would.
        for (let block = 0; block < bad.length - 1_024; block += 512) {
          bad.fill(' ', block + 148, block + 156)
          const sum = bad.subarray(block, block + 512).reduce((total, byte) => total + byte, 0)
          bad.write(sum.toString(8).padStart(6, '0'), block + 148)
        }
        const read = (bytes: number): TarPart['type'][] => {
          const types: TarPart['type'][] = []
          const reader = new TarReader()
          isTaken(() => {
            for (let offset = 0; offset < end; offset += bytes) {
              for (const part of reader.push(bad.subarray(offset, Math.min(end, offset + bytes)))) {
                if (part.type === 'entry') types.push(part.type)
              }
            }
            reader.end()
          })
          return types
        }
        expect(read(step)).toEqual(read(good.length))
      },
    ),
  )
})

test('arbitrary bytes round-trip as a path', async () => {
  const texts = fc
    .constantFrom('/', 'ü', '\ufffd', '\ufeff', '\u{1f480}')
    .map((text) => Buffer.from(text))
  await fc.assert(
    fc.property(fc.array(fc.oneof(texts, fc.uint8Array())), (pieces) => {
      const bytes = Buffer.concat(pieces)
      expect([...encodePath(decodePath(bytes))]).toEqual([...bytes])
    }),
  )
})

test('arbitrary bytes as a disk or document are parsed or cleanly rejected', async () => {
  const head = fc.uint8Array({ maxLength: 300 })
  const qcow2 = head.map((bytes) => {
    return Buffer.concat([Buffer.from([0x51, 0x46, 0x49, 0xfb, 0, 0, 0, 3]), bytes])
  })
  await fc.assert(
    fc.property(fc.oneof(head, qcow2), (bytes) => {
      isTaken(() => {
        checkRawDisk(bytes)
      })
      isTaken(() => readQcow2Bytes(bytes))
    }),
  )
  const documents = fc.json().map((text) => Buffer.from(text))
  await fc.assert(
    fc.property(fc.oneof(head, documents), (bytes) => {
      for (const use of [readManifest, readDockerManifest, readIndex, readConfig]) {
        isTaken(() => use(bytes))
      }
    }),
  )
})
