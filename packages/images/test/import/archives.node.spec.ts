/** Tests importing one image from different archive and compression formats. */
import { execFileSync } from 'node:child_process'
import { chmod, readdir, rename, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { listImageFolder } from '../../src/import/archive.ts'
import { DOCUMENTS_MAX } from '../../src/import/image-search.ts'
import {
  Blobs,
  type Entry,
  forMachine,
  GO_ARCHITECTURE,
  hardLink,
  type Image,
  link,
  ociArchive,
  type Part,
  tar,
} from '../archive-kit.ts'
import { filesIn, newFolder, SHOP, SHOP_FILES } from '../container-kit.ts'
import { lacking } from '../lacking.ts'

async function saved(content: Buffer): Promise<string> {
  const path = join(await newFolder(), 'image')
  await writeFile(path, content)
  return path
}
const filesOf = async (content: Buffer): Promise<object> => await filesIn(await saved(content))

const blobs = new Blobs()
const shop = blobs.image(SHOP)
const inZstd = blobs.image({ ...SHOP, pack: zstdCompressSync })
const other = blobs.image({ ...SHOP, layers: [[{ path: 'other' }]] })
const foreign = blobs.image({ ...SHOP, layers: [[]], architecture: 's390x' })
const reversed = blobs.document('manifest', { ...shop, layers: shop.layers.toReversed() })
const signature = blobs.document('manifest', {
  config: blobs.add(Buffer.from('{}'), 'config.v1+json'),
  layers: [blobs.add(Buffer.from('[]'), 'signature+json')],
})

const inLayout = ({ digest }: Part): string => `blobs/${digest.replace(':', '/')}`
const byDigest = ({ digest }: Part): string => digest
const tagged = ({ manifest }: Image, tag: string): object => {
  return { ...manifest, annotations: { 'org.opencontainers.image.ref.name': tag } }
}
const flat = (prefix: string): Entry[] => {
  return [...blobs.contents].map(([digest, content]) => ({ path: `${prefix}${digest}`, content }))
}
function manifestOf(images: readonly Image[], nameOf: (part: Part) => string): Entry {
  const list = images.map(({ config, layers }, index) => {
    return { Config: nameOf(config), Layers: layers.map(nameOf), RepoTags: [`shop:${index}`] }
  })
  return { path: 'manifest.json', content: JSON.stringify(list) }
}

test.each<[string, readonly Entry[]]>([
  ['two tags in the index', blobs.layout([tagged(shop, 'a'), tagged(shop, 'b')])],
  ['two tags in the manifest', [...flat('sha256:'), manifestOf([shop, shop], byDigest)]],
  ['Docker 25.0 without a tag', [...blobs.layout(null), manifestOf([shop], inLayout)]],
  [
    'Docker 25.0 with layers out of order',
    [...blobs.layout([reversed]), manifestOf([shop], inLayout)],
  ],
  [
    'Docker of another machine',
    [...blobs.layout([shop.manifest]), manifestOf([foreign], inLayout)],
  ],
  [
    'apko, for two machines',
    [
      ...flat('sha256:'),
      manifestOf([foreign, shop], byDigest),
      { path: 'index.json', content: JSON.stringify({ manifests: [forMachine(shop.manifest)] }) },
    ],
  ],
  ['an index that names no machines', blobs.layout([foreign.manifest, signature, shop.manifest])],
  ['gzip beside zstd', blobs.layout([inZstd.manifest, shop.manifest])],
  [
    'a build for newer processors beside it',
    blobs.layout([forMachine(other.manifest, GO_ARCHITECTURE, 'v3'), forMachine(shop.manifest)]),
  ],
  ['docker-dir', [...flat('./'), { path: './manifest.json', content: blobs.get(shop.manifest) }]],
  [
    'names from the root, and hard links',
    [
      ...flat('/'),
      ...flat('').map(({ path }) => hardLink(`sha256:${path}`, path)),
      manifestOf([shop], ({ digest }) => `./${digest}`),
    ],
  ],
])('imports: %s', async (_name, entries) => {
  expect(await filesOf(tar(entries))).toEqual(SHOP_FILES)
})

test.each<[readonly Entry[], RegExp]>([
  [blobs.layout([tagged(shop, 'a'), tagged(other, 'b')]), /holds 2 images, "a", "b": save one/],
  [[...flat('sha256:'), manifestOf([shop, other], byDigest)], /2 images, "shop:0", "shop:1"/],
  [blobs.layout([foreign.manifest]), /no image for linux\/\w+, only "linux\/s390x"$/],
  [
    [...flat('sha256:'), { path: shop.config.digest }, manifestOf([shop], byDigest)],
    /does not match its content/,
  ],
])('says why an archive is not one image for this machine, %#', async (entries, reason) => {
  await expect(filesOf(tar(entries))).rejects.toThrow(reason)
})

test('accepts the maximum number of documents, and rejects one more', async () => {
  const nested = (documents: number): Buffer => {
    const own = new Blobs()
    let top = own.image(SHOP).manifest
    for (let count = 2; count < documents; count++)
      top = own.document('index', { manifests: [top] })
    return tar(own.layout([top]))
  }
  expect(await filesOf(nested(DOCUMENTS_MAX))).toEqual(SHOP_FILES)
  await expect(filesOf(nested(DOCUMENTS_MAX + 1))).rejects.toThrow(/more than 256 documents/)
})

test('paths in an image never resolve to paths on the host', async () => {
  const outside = await newFolder()
  const layer = [{ path: `${outside}/a` }, link('way', outside), { path: 'way/Icon\r' }]
  const files = await filesOf(ociArchive({ ...SHOP, layers: [layer] }))
  expect(Object.keys(files)).toEqual([`${outside}/a`.slice(1), `${outside}/Icon\r`.slice(1)])
  expect(await readdir(outside)).toEqual([])
  const config = await saved(blobs.get(shop.config))
  await symlink(config, join(outside, 'link'))
  for (const name of [config, `../../../..${config}`, 'link']) {
    await writeFile(join(outside, 'manifest.json'), manifestOf([shop], () => name).content ?? '')
    await expect(filesIn(outside)).rejects.toThrow(/is not in it/)
  }
})

test('imports a directory with symlinked layers, as bazel writes it', async () => {
  const [folder, elsewhere] = [await newFolder(), await newFolder()]
  await expect(filesIn(folder)).rejects.toThrow(/a directory without index.json/)
  execFileSync('tar', ['-xf', await saved(ociArchive(SHOP)), '-C', folder], { stdio: 'pipe' })
  for (const layer of shop.layers) {
    await rename(join(folder, inLayout(layer)), join(elsewhere, layer.digest))
    await symlink(join(elsewhere, layer.digest), join(folder, inLayout(layer)))
  }
  expect(await filesIn(folder)).toEqual(SHOP_FILES)
  const foreign = `blobs/sha256/${'0'.repeat(64)}`
  await symlink(import.meta.filename, join(folder, foreign))
  expect(await listImageFolder(folder)).not.toContain(foreign)
})

const SKIPPED_FRAME = Buffer.from('502a4d180100000000', 'hex')
const noPackers = lacking('xz', 'bzip2')

describe.skipIf(noPackers !== '')(`an archive compressed${noPackers}`, () => {
  describe.each<[string, (input: Buffer) => Buffer]>([
    ['gzip', (input) => gzipSync(input)],
    ['zstd', (input) => zstdCompressSync(input)],
    ['pzstd', (input) => Buffer.concat([SKIPPED_FRAME, zstdCompressSync(input)])],
    ['xz', (input) => execFileSync('xz', ['-0'], { input })],
    ['bzip2', (input) => execFileSync('bzip2', { input })],
  ])('with %s', (_name, packOne) => {
    const pack = (all: Buffer): Buffer =>
      Buffer.concat([all.subarray(0, 700), all.subarray(700)].map(packOne))

    test('is imported when layers and archive consist of several streams', async () => {
      expect(await filesOf(pack(ociArchive({ ...SHOP, pack })))).toEqual(SHOP_FILES)
    })

    test('is rejected if truncated or larger than the free space', async () => {
      const cut = pack(ociArchive(SHOP)).subarray(0, -3)
      await expect(filesOf(cut)).rejects.toThrow(/^it is (truncated|damaged: .+)$/)
      const large = Buffer.concat(Array<Buffer>(40).fill(packOne(Buffer.alloc(2 ** 20))))
      await expect(filesOf(large)).rejects.toThrow(/which is all the free space/)
    })
  })

  test('with a program that is not installed names the package to install', async () => {
    const tools = await newFolder()
    await chmod(tools, 0o755) // the user `nobody` needs access
    for (const name of ['prlimit', 'setpriv', 'env'])
      await symlink(`/usr/bin/${name}`, join(tools, name))
    const path = await saved(execFileSync('xz', ['-0'], { input: ociArchive(SHOP) }))
    await expect(filesIn(path, { searchPath: tools })).rejects.toThrow(/apt-get install xz-utils/)
  })
})
