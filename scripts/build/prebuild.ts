/**
 * usage: prebuild.ts host | x64 | arm64 ...
 *
 * Builds the native files of the packages for each given architecture, without any download: the
 * addons, the guard and the shim (see {@link ARTIFACTS}). The bundle in packages/node gets copies.
 * Only files older than their sources are rebuilt. A new file replaces the old one by rename, so
 * that programs running from the old one continue.
 */
import { spawnSync } from 'node:child_process'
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
import { runCompiler } from '../../test-support/compiler.ts'
import { EXIT_MACHINE_LACKS, missingTools, root } from '../../test-support/system.ts'

interface Target {
  readonly arch: string
  /** The prefix of the cross compiler's programs. It is empty for the host's architecture. */
  readonly prefix: string
}

interface Artifact {
  readonly isProgram: boolean
  readonly file: (arch: string) => string
  /** Returns the absolute paths of all its source files. */
  readonly sources: (arch: string) => readonly string[]
  /** Makes the file `output`. */
  readonly build: (target: Target, output: string) => Promise<void>
}

const triples: Readonly<Record<string, string>> = {
  x64: 'x86_64-linux-gnu',
  arm64: 'aarch64-linux-gnu',
}
const native = join(root, 'native')
const cache = join(root, 'node_modules/.cache/prebuild')

/**
 * `-D_FORTIFY_SOURCE` and the stack protector cost nothing measurable here, and catch bugs that
 * tests miss.
 */
const hardening = ['-O2', '-fstack-protector-strong', '-D_FORTIFY_SOURCE=2', '-fPIC']
const warnings = ['-Wall', '-Wextra', '-Werror']

/** Node provides OpenSSL. Immediate binding makes the addon fail to load if a symbol is missing. */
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
    // The guard is static, so that it neither depends on the host's libraries nor obeys LD_PRELOAD.
    build: async ({ arch, prefix }, output) => {
      await compile(`guard-${arch}`, `${prefix}g++`, 'native/src/guard/*.cc', ['-static'], output)
    },
  },
  staticProgram('init', 'packages/images', 'guest/{init,clock,lan}.c'),
  staticProgram('keepalive', 'packages/images', 'guest/keepalive.c'),
  staticProgram('load', 'packages/images', 'guest/load.c'),
  staticProgram('memory', 'packages/images', 'guest/{memory,reclaim,throttle}.c'),
  staticProgram('serial', 'packages/images', 'guest/serial.c'),
  staticProgram('wrappers', 'packages/images', 'guest/{wrappers,firewall,network-hook,reserve}.c'),
  staticProgram('cni', 'packages/cni', 'shim/{shim,conntrack}.c'),
  staticProgram('fuse', 'packages/storage', 'fuse/fuse.c'),
  preloaded('uffd_shim', 'packages/ram', 'shim'),
  preloaded('device_memory', 'packages/endophyte', 'devices'),
  preloaded('hole_log', 'packages/endophyte', 'holes'),
  preloaded('network_card', 'packages/endophyte', 'card'),
  preloaded('tpm_state', 'packages/endophyte', 'tpm'),
  addon('links', 'packages/rhizomorph', 'native/src/links/*.cc', WITH_OPENSSL),
  addon('storage', 'packages/storage', 'native/src/storage/*.cc', WITH_OPENSSL),
  addon('tap', 'packages/gateway', 'native/src/tap/*.cc', []),
]

/** Describes a library that is loaded by LD_PRELOAD, from a directory of `native/src`. */
function preloaded(name: string, folder: string, source: string): Artifact {
  const files = `native/src/${source}/*.c`
  return {
    isProgram: false,
    file: (arch) => `${folder}/prebuilds/linux-${arch}/${name}.so`,
    sources: (arch) => compiledFrom(`${source}-${arch}`, files),
    build: async ({ arch, prefix }, output) => {
      const flags = ['-std=gnu11', '-shared', '-fvisibility=hidden']
      await compile(`${source}-${arch}`, `${prefix}gcc`, files, flags, output)
    },
  }
}

function addon(name: string, folder: string, sources: string, more: readonly string[]): Artifact {
  return {
    isProgram: false,
    file: (arch) => `${folder}/prebuilds/linux-${arch}/${name}.node`,
    sources: (arch) => compiledFrom(`${name}-${arch}`, sources),
    build: async ({ arch, prefix }, output) => {
      const flags = ['-shared', '-fvisibility=hidden', ...nodeApiFlags(), ...more]
      await compile(`${name}-${arch}`, `${prefix}g++`, sources, flags, output)
    },
  }
}

/**
 * Describes a static program, for a guest without libraries or for a container runtime on any
 * machine.
 */
function staticProgram(name: string, folder: string, sources: string): Artifact {
  const source = `${folder}/${sources}`
  return {
    isProgram: true,
    file: (arch) => `${folder}/prebuilds/linux-${arch}/mycelium-${name}`,
    sources: (arch) => compiledFrom(`${name}-${arch}`, source),
    build: async ({ arch, prefix }, output) => {
      await compile(`${name}-${arch}`, `${prefix}gcc`, source, ['-std=gnu17', '-static'], output)
    },
  }
}

/**
 * Returns the files that `glob` matches, and the dependencies that the compiler listed in the last
 * build.
 */
function compiledFrom(name: string, glob: string): string[] {
  const own = globSync(glob, { cwd: root }).map((file) => join(root, file))
  const list = join(cache, `${name}.d`)
  if (!existsSync(list)) return own
  const named = readFileSync(list, 'utf8').replaceAll('\\\n', ' ').split(/\s+/)
  // A word that ends in a colon is the rule's target, not a source.
  return [...own, ...named.filter((file) => file.startsWith(root) && !file.endsWith(':'))]
}

async function compile(
  name: string,
  compiler: string,
  glob: string,
  flags: readonly string[],
  output: string,
): Promise<void> {
  const sources = globSync(glob, { cwd: root }).map((file) => join(root, file))
  if (sources.length === 0) throw new Error(`${glob} matches nothing`)
  mkdirSync(cache, { recursive: true })
  const units = unitsOf(sources)
  // Each unit gets its own compiler call, because their dependency lists would overwrite each
  // other.
  const compiled = units.map(async (unit, index) => {
    const object = join(cache, `${name}-${index}.o`)
    await runCompiler(compiler, [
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
    ])
    return object
  })
  const objects = await Promise.all(compiled)
  await runCompiler(compiler, [...flags, '-s', '-pthread', ...objects, '-o', output])
  writeFileSync(
    join(cache, `${name}.d`),
    units.map((_, index) => readFileSync(join(cache, `${name}-${index}.list`), 'utf8')).join('\n'),
  )
}

/** Returns the arguments of each compiler call: one for all C++ files, and one for each C file. */
function unitsOf(sources: readonly string[]): string[][] {
  const inCpp = sources.filter((file) => file.endsWith('.cc'))
  const inC = sources.filter((file) => file.endsWith('.c'))
  return [
    ...(inCpp.length > 0 ? [['-std=c++20', ...asOneUnit(inCpp)]] : []),
    // LZ4 is optimized as upstream builds it, and its warnings are suppressed.
    ...inC.map((file) => [...(file === LZ4_SOURCE ? ['-O3', '-w'] : []), '-xc', file]),
  ]
}

/**
 * Returns the flags for Node-API. Its headers count as system headers, to suppress their warnings.
 */
function nodeApiFlags(): string[] {
  const require = createRequire(join(native, 'package.json'))
  const folders = ['node-api-headers', 'node-addon-api'].map(
    (name) => (require(name) as { readonly include_dir: string }).include_dir,
  )
  return [
    '-DNAPI_VERSION=8',
    '-DNODE_ADDON_API_DISABLE_DEPRECATED',
    '-DNODE_ADDON_API_CPP_EXCEPTIONS',
    // A terminated worker thread can no longer receive exceptions.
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

async function prebuild(arch: string): Promise<void> {
  const stale = ARTIFACTS.filter(
    (artifact) => !isFresh(join(root, artifact.file(arch)), artifact.sources(arch)),
  )
  if (stale.length === 0) return
  const target = targetOf(arch)
  await Promise.all(stale.map((artifact) => rebuild(artifact, target)))
}

async function rebuild(artifact: Artifact, target: Target): Promise<void> {
  const file = artifact.file(target.arch)
  const path = join(root, file)
  const startedMs = Date.now()
  mkdirSync(dirname(path), { recursive: true })
  try {
    await artifact.build(target, `${path}.new`)
  } catch (error) {
    // The other artifacts are still built. The exit code reports the failure.
    console.error(`${file} failed: ${error instanceof Error ? error.message : String(error)}`)
    process.exitCode = 1
    return
  }
  chmodSync(`${path}.new`, artifact.isProgram ? 0o755 : 0o644)
  // The file gets the start time of the build, so that an edit during the build triggers another.
  utimesSync(`${path}.new`, startedMs / 1e3, startedMs / 1e3)
  renameSync(`${path}.new`, path)
  report(file)
}

/**
 * Prints the library versions that the file needs. Exceeding the supported minimum is not an error
 * here, because this machine has them. `check:prebuilds` enforces it for published files.
 */
function report(file: string): void {
  const symbols = newestSymbols(join(root, file))
  const needs = [...symbols].map((pair) => pair.join(' ')).join(', ')
  console.error(`built ${file}${needs === '' ? '' : `, needs ${needs}`}`)
  for (const above of aboveFloor(symbols)) {
    console.error(`  ${above}: it will not load on the oldest systems we support`)
  }
}

/**
 * Copies the native files into packages/node under the same names, so that the bundle is
 * self-contained.
 */
function copyToBundle(): void {
  const loaded = 'packages/{ram,rhizomorph,gateway,storage}/prebuilds/**/*.*'
  const sources = 'packages/{images/guest,cni/shim,storage/fuse}/**/*.*'
  const programs = 'packages/{endophyte,images,cni,storage}/prebuilds/*/*'
  for (const file of globSync([loaded, sources, programs], { cwd: root })) {
    if (file.endsWith('.new') || !statSync(join(root, file)).isFile()) continue
    copy(file, file.replace(/^packages\/[^/]+\//, 'packages/node/'))
  }
}

/**
 * Copies the guard's source, because a statically linked program is packed with it (see
 * notices.ts).
 */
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

/**
 * Runs the build under a lock, because two concurrent builds would overwrite each other's objects.
 */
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
  for (const arch of args) await prebuild(arch === 'host' ? process.arch : arch)
  copyToBundle()
  copyGuardSources()
} else runLocked(args)
