/**
 * usage: prebuild.ts host | x64 | arm64 ...
 *
 * Builds what `native/` gives to the packages, for one architecture each, without any download:
 * the addons, the guard and the shim (see {@link ARTIFACTS}); the bundle in packages/node gets
 * copies. Only what is older than its sources is built, and a new file takes the place of the old
 * one by rename, so that programs which run from the old one go on.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative, resolve } from 'node:path'
import { asOneUnit, CORE_HEADERS, LZ4_SOURCE, OPENSSL_HEADERS } from '../../native/sources.ts'
import { aboveFloor, newestSymbols } from './symbol-versions.ts'
import { EXIT_MACHINE_LACKS, missingTools, root } from '../../test-support/system.ts'

interface Target {
  readonly arch: string
  /** Prefix of the compiler's programs: empty on the machine's own architecture. */
  readonly prefix: string
}

interface Artifact {
  readonly isProgram: boolean
  readonly file: (arch: string) => string
  /** Absolute paths of everything it is made from. */
  readonly sources: (arch: string) => readonly string[]
  /** Makes the file `output`. */
  readonly build: (target: Target, output: string) => void
}

const triples: Readonly<Record<string, string>> = {
  x64: 'x86_64-linux-gnu',
  arm64: 'aarch64-linux-gnu',
}
const native = join(root, 'native')
const cache = join(root, 'node_modules/.cache/prebuild')

/** `-D_FORTIFY_SOURCE` and the protector cost nothing measurable here and catch what tests miss. */
const hardening = ['-O2', '-fstack-protector-strong', '-D_FORTIFY_SOURCE=2', '-fPIC']
const warnings = ['-Wall', '-Wextra', '-Werror']

/** OpenSSL is in Node itself: where something of it is missing the addon must not load. */
const WITH_OPENSSL = ['-Wl,-z,now', ...OPENSSL_HEADERS]

const ARTIFACTS: readonly Artifact[] = [
  addon('ram', 'packages/ram', `{native/src/{core,ram}/*.cc,${relative(root, LZ4_SOURCE)}}`, [
    ...CORE_HEADERS,
    '-DLZ4LIB_VISIBILITY=',
  ]),
  {
    isProgram: true,
    file: (arch) => `packages/endophyte/prebuilds/linux-${arch}/mycelium-guard`,
    sources: (arch) => compiledFrom(`guard-${arch}`, 'native/src/guard/*.cc'),
    // Static: it must not depend on what the machine of a guest has, nor obey LD_PRELOAD.
    build: ({ arch, prefix }, output) => {
      compile(`guard-${arch}`, `${prefix}g++`, 'native/src/guard/*.cc', ['-static'], output)
    },
  },
  staticProgram('init', 'packages/images', 'guest/{init,clock}.c'),
  staticProgram('load', 'packages/images', 'guest/load.c'),
  staticProgram('cni', 'packages/cni', 'shim/{shim,conntrack}.c'),
  {
    isProgram: false,
    file: (arch) => `packages/ram/prebuilds/linux-${arch}/uffd_shim.so`,
    sources: (arch) => compiledFrom(`shim-${arch}`, 'native/src/shim/*.c'),
    build: ({ arch, prefix }, output) => {
      const flags = ['-std=gnu11', '-shared', '-fvisibility=hidden']
      compile(`shim-${arch}`, `${prefix}gcc`, 'native/src/shim/*.c', flags, output)
    },
  },
  addon('links', 'packages/rhizomorph', 'native/src/links/*.cc', WITH_OPENSSL),
  addon('storage', 'packages/storage', 'native/src/storage/*.cc', WITH_OPENSSL),
  addon('tap', 'packages/gateway', 'native/src/tap/*.cc', []),
]

function addon(name: string, folder: string, sources: string, more: readonly string[]): Artifact {
  return {
    isProgram: false,
    file: (arch) => `${folder}/prebuilds/linux-${arch}/${name}.node`,
    sources: (arch) => compiledFrom(`${name}-${arch}`, sources),
    build: ({ arch, prefix }, output) => {
      const flags = ['-shared', '-fvisibility=hidden', ...nodeApiFlags(), ...more]
      compile(`${name}-${arch}`, `${prefix}g++`, sources, flags, output)
    },
  }
}

/** For a guest in which it is alone, or a runtime that calls it on any machine. */
function staticProgram(name: string, folder: string, sources: string): Artifact {
  const source = `${folder}/${sources}`
  return {
    isProgram: true,
    file: (arch) => `${folder}/prebuilds/linux-${arch}/mycelium-${name}`,
    sources: (arch) => compiledFrom(`${name}-${arch}`, source),
    build: ({ arch, prefix }, output) => {
      compile(`${name}-${arch}`, `${prefix}gcc`, source, ['-std=gnu17', '-static'], output)
    },
  }
}

/** The sources that the compiler named in the last build; before the first: what `glob` finds. */
function compiledFrom(name: string, glob: string): string[] {
  const own = globSync(glob, { cwd: root }).map((file) => join(root, file))
  const list = join(cache, `${name}.d`)
  if (!existsSync(list)) return own
  const named = readFileSync(list, 'utf8').replaceAll('\\\n', ' ').split(/\s+/)
  // What ends in a colon is the object that was made of them.
  return [...own, ...named.filter((file) => file.startsWith(root) && !file.endsWith(':'))]
}

function compile(
  name: string,
  compiler: string,
  glob: string,
  flags: readonly string[],
  output: string,
): void {
  const sources = globSync(glob, { cwd: root }).map((file) => join(root, file))
  if (sources.length === 0) throw new Error(`${glob} matches nothing`)
  mkdirSync(cache, { recursive: true })
  const units = unitsOf(sources)
  // In one call the dependency lists of several units overwrite each other: one call each.
  const objects = units.map((unit, index) => {
    const object = join(cache, `${name}-${index}.o`)
    execFileSync(
      compiler,
      [
        ...flags.filter((flag) => flag !== '-static' && flag !== '-shared'),
        ...hardening,
        ...warnings,
        '-I',
        join(native, 'src'),
        '-MD',
        '-MF',
        join(cache, `${name}-${index}.list`),
        '-c',
        ...unit,
        '-o',
        object,
      ],
      { stdio: ['ignore', 2, 2] },
    )
    return object
  })
  execFileSync(compiler, [...flags, '-s', '-pthread', ...objects, '-o', output], {
    stdio: ['ignore', 2, 2],
  })
  writeFileSync(
    join(cache, `${name}.d`),
    units.map((_, index) => readFileSync(join(cache, `${name}-${index}.list`), 'utf8')).join('\n'),
  )
}

/** Arguments for each call of the compiler: all C++ in one, and each file of C in its own. */
function unitsOf(sources: readonly string[]): string[][] {
  const inCpp = sources.filter((file) => file.endsWith('.cc'))
  const inC = sources.filter((file) => file.endsWith('.c'))
  return [
    ...(inCpp.length > 0 ? [['-std=c++20', ...asOneUnit(inCpp)]] : []),
    // LZ4 as its makers build it; its warnings are not ours.
    ...inC.map((file) => [...(file === LZ4_SOURCE ? ['-O3', '-w'] : []), '-xc', file]),
  ]
}

/** System headers: their warnings are not ours. */
function nodeApiFlags(): string[] {
  const require = createRequire(join(native, 'package.json'))
  const folders = ['node-api-headers', 'node-addon-api'].map(
    (name) => (require(name) as { readonly include_dir: string }).include_dir,
  )
  return [
    '-DNAPI_VERSION=8',
    '-DNODE_ADDON_API_DISABLE_DEPRECATED',
    '-DNODE_ADDON_API_CPP_EXCEPTIONS',
    // A worker thread that is terminated takes no exceptions any more.
    '-DNODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS',
    ...folders.flatMap((folder) => ['-isystem', resolve(folder)]),
  ]
}

const self = import.meta.filename
const RECIPES = [self, join(root, 'native/sources.ts')]

function isFresh(file: string, sources: readonly string[]): boolean {
  const builtMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? -1
  return [...RECIPES, ...sources].every(
    (source) => (statSync(source, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) < builtMs,
  )
}

function targetOf(arch: string): Target {
  const triple = triples[arch]
  if (triple === undefined) throw new RangeError(`arch must be x64, arm64 or host, got ${arch}`)
  const isHost = arch === process.arch
  const prefix = isHost ? '' : `${triple}-`
  const compiler = isHost ? 'g++' : `g++-${triple}`
  const tools = [`${prefix}gcc`, `${prefix}g++`]
  const missing = missingTools(tools, compiler)
  if (missing === undefined) return { arch, prefix }
  console.error(missing)
  process.exit(EXIT_MACHINE_LACKS)
}

function prebuild(arch: string): void {
  const stale = ARTIFACTS.filter(
    (artifact) => !isFresh(join(root, artifact.file(arch)), artifact.sources(arch)),
  )
  if (stale.length === 0) return
  const target = targetOf(arch)
  for (const artifact of stale) {
    const file = artifact.file(arch)
    const path = join(root, file)
    const startedMs = Date.now()
    mkdirSync(dirname(path), { recursive: true })
    try {
      artifact.build(target, `${path}.new`)
    } catch (error) {
      // The others are still worth having; the exit code tells.
      console.error(`${file} failed: ${error instanceof Error ? error.message : String(error)}`)
      process.exitCode = 1
      continue
    }
    chmodSync(`${path}.new`, artifact.isProgram ? 0o755 : 0o644)
    // As old as the start of the build: an edit made meanwhile is not lost.
    utimesSync(`${path}.new`, startedMs / 1e3, startedMs / 1e3)
    renameSync(`${path}.new`, path)
    report(file)
  }
}

/**
 * Says what the file needs of a machine. More than the floor is no error here: this machine has it.
 * What is published is held to the floor by `check:prebuilds`.
 */
function report(file: string): void {
  const symbols = newestSymbols(join(root, file))
  const needs = [...symbols].map((pair) => pair.join(' ')).join(', ')
  console.error(`built ${file}${needs === '' ? '' : `, needs ${needs}`}`)
  for (const above of aboveFloor(symbols)) {
    console.error(`  ${above}: it will not load on the oldest systems we support`)
  }
}

/** The bundle is self-contained: what it loads lies beside it under the same names. */
function copyToBundle(): void {
  const loaded =
    'packages/{{ram,rhizomorph,gateway,storage}/prebuilds,images/guest,cni/shim}/**/*.*'
  const programs = 'packages/{endophyte,images,cni}/prebuilds/*/*'
  for (const file of globSync([loaded, programs], { cwd: root })) {
    if (file.endsWith('.new') || !statSync(join(root, file)).isFile()) continue
    copy(file, file.replace(/^packages\/[^/]+\//, 'packages/node/'))
  }
}

/** A program that is linked statically is packed with its source: see notices.ts. */
function copyGuardSources(): void {
  for (const file of globSync('native/src/guard/*', { cwd: root })) {
    for (const name of ['endophyte', 'node']) {
      copy(file, file.replace('native/src', `packages/${name}`))
    }
  }
}

function copy(file: string, target: string): void {
  const [from, to] = [join(root, file), join(root, target)]
  const { mtimeMs } = statSync(from)
  if (statSync(to, { throwIfNoEntry: false })?.mtimeMs === mtimeMs) return
  mkdirSync(dirname(to), { recursive: true })
  cpSync(from, `${to}.new`, { preserveTimestamps: true })
  renameSync(`${to}.new`, to)
}

/** Two builds at once would overwrite each other's objects: the second waits. */
function runLocked(args: readonly string[]): void {
  mkdirSync(cache, { recursive: true })
  const { status, error } = spawnSync(
    'flock',
    [join(cache, 'lock'), process.execPath, self, ...args],
    { stdio: 'inherit', env: { ...process.env, MYCELIUM_PREBUILD: 'locked' } },
  )
  if (error !== undefined) throw error
  process.exitCode = status ?? 1
}

const args = process.argv.slice(2)
if (process.env['MYCELIUM_PREBUILD'] === 'locked') {
  for (const arch of args) prebuild(arch === 'host' ? process.arch : arch)
  copyToBundle()
  copyGuardSources()
} else runLocked(args)
