/**
 * Runs in the clone that npm makes to build the command `mycelium` (see scripts/prepare.sh). If the
 * origin is a local checkout that has built the same native sources, this copies its prebuilds,
 * which saves most of the build time.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, globSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { root } from '../../test-support/system.ts'

const SOURCES = [
  'native/package.json',
  'native/src/**/*.{c,cc,h}',
  'packages/{images/guest,cni/shim,storage/fuse}/*.c',
  'native/sources.ts',
  'scripts/build/prebuild.ts',
]

interface Sources {
  readonly digest: string
  readonly newestMs: number
}

function sourcesIn(folder: string): Sources {
  const hash = createHash('sha256')
  const files = globSync(SOURCES, { cwd: folder }).sort()
  for (const file of files) hash.update(`${file}\0`).update(readFileSync(join(folder, file)))
  const times = files.map((file) => statSync(join(folder, file)).mtimeMs)
  return { digest: hash.digest('hex'), newestMs: Math.max(...times) }
}

function takeFrom(checkout: string): void {
  // scripts/with-node.sh dates this stamp to the start of the last successful build.
  const stamp = join(checkout, 'node_modules/.cache/with-node/built')
  const builtMs = statSync(stamp, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity
  const { digest, newestMs } = sourcesIn(checkout)
  if (newestMs > builtMs || digest !== sourcesIn(root).digest) return
  const prebuilds = `packages/!(node)/prebuilds/linux-${process.arch}/!(*.new)`
  for (const file of globSync(prebuilds, { cwd: checkout })) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    copyFileSync(join(checkout, file), join(root, file))
  }
}

const args = ['config', '--get', 'remote.origin.url']
const url = spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout.trim()
const origin = url.startsWith('file:') ? fileURLToPath(url) : url
const isClone = process.env['_PACOTE_NO_PREPARE_'] !== undefined
if (isClone && isAbsolute(origin)) takeFrom(origin)
