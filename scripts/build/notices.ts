/**
 * Writes THIRD-PARTY-NOTICES.txt for the packages that ship compiled or bundled third-party code,
 * as the licences require. The contents of the bundle are read from its source maps.
 */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'

const native = join(root, 'native/node_modules')

interface Notice {
  readonly name: string
  readonly text: string
}

/** Returns the first comment of a source file, where some libraries keep their licence. */
function firstComment(file: string): string {
  const comment = /^\/\*(.*?)\*\//s.exec(readFileSync(file, 'utf8'))?.[1]
  if (comment === undefined) throw new Error(`${file} does not begin with a comment`)
  return comment.replaceAll(/^ \* ?/gm, '').trim()
}

const nodeAddonApi: Notice = {
  name: 'node-addon-api',
  text: licencesIn(join(native, 'node-addon-api')),
}

/** The libraries that are compiled into the addon of packages/ram. */
const compiled: readonly Notice[] = [
  { name: 'LZ4', text: readFileSync(join(native, 'lz4/deps/lz4/lib/LICENSE'), 'utf8') },
  { name: 'xxHash', text: firstComment(join(native, 'xxhash-addon/xxHash/xxhash.h')) },
  nodeAddonApi,
]

/** The statically linked programs in `prebuilds/`, each with the command that links it. */
const programs = {
  guard: ['mycelium-guard', 'g++ -std=c++20 -static guard/guard.cc'],
  init: ['mycelium-init', 'gcc -std=gnu17 -static guest/init.c'],
  keepalive: ['mycelium-keepalive', 'gcc -std=gnu17 -static guest/keepalive.c'],
  load: ['mycelium-load', 'gcc -std=gnu17 -static guest/load.c'],
  memory: ['mycelium-memory', 'gcc -std=gnu17 -static guest/{memory,reclaim,throttle}.c'],
  serial: ['mycelium-serial', 'gcc -std=gnu17 -static guest/serial.c'],
  wrappers: [
    'mycelium-wrappers',
    'gcc -std=gnu17 -static guest/{wrappers,firewall,network-hook,reserve}.c',
  ],
  cni: ['mycelium-cni', 'gcc -std=gnu17 -static shim/shim.c shim/conntrack.c'],
  fuse: ['mycelium-fuse', 'gcc -std=gnu17 -static fuse/fuse.c'],
} as const

/** Returns the notice for statically linked glibc, whose licence also requires a way to relink. */
function cLibraryIn(...names: readonly (keyof typeof programs)[]): Notice {
  const [, version = 'GNU libc'] =
    /\((.*)\)/.exec(execFileSync('ldd', ['--version'], { encoding: 'utf8' })) ?? []
  const linked = names.map((name) => programs[name])
  return {
    name: 'GNU C Library',
    text: `It is linked statically (${version}) into

${linked.map(([name]) => `    prebuilds/*/${name}\n`).join('')}
and is covered by the GNU Lesser General Public License, version 2.1 or later, which follows. You
may change it and link the programs again; their source is in this package:

${linked.map(([, command]) => `    ${command}\n`).join('')}
Whoever passes these programs on, also as a part of something else, has to keep to section 6 of that
licence: pass on this notice and the licence; allow changes for the receiver's own use, and reverse
engineering to debug them; and give the source of the programs and of the library, or an offer of it
that is valid for three years. On Debian and Ubuntu \`apt-get source glibc\` fetches the library's.

${readFileSync(join(root, 'native/LGPL-2.1.txt'), 'utf8')}`,
  }
}

function licencesIn(folder: string): string {
  const files = globSync('{LICENSE,LICENCE,COPYING}*', { cwd: folder }).sort()
  if (files.length === 0) return statedIn(join(folder, 'package.json'))
  return files.map((file) => readFileSync(join(folder, file), 'utf8').trim()).join('\n\n')
}

/** Returns noVNC's notices. Its licence, the MPL 2.0, also requires a way to get its source. */
function noVncIn(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8').trim()
  const { version } = JSON.parse(read('package.json')) as { readonly version: string }
  return [
    `It is bundled without changes. \`npm pack @novnc/novnc@${version}\` fetches its source.`,
    ...['LICENSE.txt', 'AUTHORS', 'docs/LICENSE.MPL-2.0', 'vendor/pako/LICENSE'].map(read),
    firstComment(join(folder, 'core/crypto/des.js')),
  ].join('\n\n')
}

/** Returns the licence that a manifest names, for packages without a licence file. */
function statedIn(manifest: string): string {
  const { license, homepage } = JSON.parse(readFileSync(manifest, 'utf8')) as {
    readonly license?: string
    readonly homepage?: string
  }
  if (license === undefined) throw new Error(`${manifest} names no licence`)
  return `Licence: ${license}${homepage === undefined ? '' : `\nHome: ${homepage}`}`
}

/** Returns the notices of the packages that are bundled into the files of a folder. */
function bundled(folder: string): readonly Notice[] {
  const sources = globSync(join(root, folder, '*.map')).flatMap(
    (map) => (JSON.parse(readFileSync(map, 'utf8')) as { readonly sources: string[] }).sources,
  )
  const found = new Map<string, string>()
  for (const source of sources) {
    const [path, name] =
      /node_modules\/\.pnpm\/[^/]+\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source) ?? []
    if (path !== undefined && name !== undefined) found.set(name, join(root, path))
  }
  return [...found].sort().map(([name, path]) => ({
    name,
    text: name === '@novnc/novnc' ? noVncIn(path) : licencesIn(path),
  }))
}

function write(name: string, notices: readonly Notice[]): void {
  const parts = notices.map(
    ({ name: of, text }) => `${of}\n${'='.repeat(of.length)}\n\n${text.trim()}\n`,
  )
  const file = join(root, packagePath(`${name}/THIRD-PARTY-NOTICES.txt`))
  writeFileSync(file, `This package contains code of others.\n\n${parts.join('\n\n')}`)
}

write('ram', compiled)
write('rhizomorph', [nodeAddonApi])
write('gateway', [nodeAddonApi])
write('storage', [nodeAddonApi, cLibraryIn('fuse')])
write('endophyte', [cLibraryIn('guard')])
write('images', [cLibraryIn('init', 'keepalive', 'load', 'memory', 'serial', 'wrappers')])
write('cni', [cLibraryIn('cni')])
write('ssh', bundled('components/ssh/dist'))
const ofPage = bundled('components/page/build')
write('page', ofPage)
write('node', [
  ...compiled,
  cLibraryIn('guard', 'init', 'keepalive', 'load', 'memory', 'serial', 'wrappers', 'cni', 'fuse'),
  ...bundled('packages/node/dist/parts'),
  ...ofPage,
])
