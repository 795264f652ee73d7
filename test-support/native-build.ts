/** Compiles the tests and benchmarks of native/src/core, for this machine or the emulator. */
import { execFile } from 'node:child_process'
import { globSync, mkdirSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { promisify } from 'node:util'
import { asOneUnit, CORE_HEADERS, LZ4_SOURCE, OPENSSL_HEADERS } from '../native/sources.ts'
import { runCompiler } from './compiler.ts'
import { root } from './system.ts'

const native = join(root, 'native')
/** Each file in this directory is a program. Every other directory is compiled as one unit. */
const BENCH = join(native, 'bench')
/** Optimizing these directories would take much longer than running their code in the tests. */
const UNOPTIMIZED = ['test', 'src/storage', 'src/links'].map((path) => join(native, path))

export interface NativeBuild {
  /** The name of the cache directory for the object files. */
  readonly name: string
  /** The prefix of the compilers, such as `aarch64-linux-gnu-`. */
  readonly prefix: string
  readonly flags: readonly string[]
  readonly libraries?: readonly string[]
}

/** Compiles the core with its tests, and returns the program's path. */
export async function buildNativeTests(build: NativeBuild): Promise<string> {
  return await buildNative(build, 'test/*.cc', 'core_test')
}

/**
 * Also includes the storage data path and TLS streams, linked with this machine's OpenSSL and zlib.
 */
export async function buildAllNativeTests(build: NativeBuild): Promise<string> {
  const flags = [...build.flags, ...OPENSSL_HEADERS]
  const libraries = ['-l:libssl.so.3', '-l:libcrypto.so.3', '-l:libz.so.1']
  const more = '{test/**/*,src/storage/!(addon),src/links/tls_*}.cc'
  return await buildNative({ ...build, flags, libraries }, more, 'core_test')
}

/**
 * Compiles the core with the benchmark `native/bench/<program>.cc`, runs it, and reads the JSON
 * object that it prints.
 */
export async function runNativeBenchmark<Report>(
  program: string,
  ...args: readonly (string | number)[]
): Promise<Report> {
  const flags = ['-O2', ...OPENSSL_HEADERS]
  const build = { name: 'native-bench', prefix: '', flags, libraries: ['-l:libcrypto.so.3'] }
  const file = await buildNative(build, `bench/${program}.cc`, program)
  const { stdout } = await promisify(execFile)(file, args.map(String))
  return JSON.parse(stdout) as Report
}

async function buildNative(
  { name, prefix, flags, libraries = [] }: NativeBuild,
  mains: string,
  programName: string,
): Promise<string> {
  const folder = join(root, 'node_modules/.cache', name)
  mkdirSync(folder, { recursive: true })
  const sources = globSync(['src/core/*.cc', mains], { cwd: native })
  const files = [...sources.sort().map((file) => join(native, file)), LZ4_SOURCE]
  const headersMs = modifiedMs([import.meta.filename, ...headers()])
  const units = Map.groupBy(files, (file) => (file.startsWith(BENCH) ? file : dirname(file)))
  const jobs = [...units].map(([unit, parts]) => {
    const object = join(folder, `${relative(native, unit).replaceAll('/', '-')}.o`)
    // The directory's time counts too, because it changes when a file is removed.
    const isFresh = modifiedMs([object]) > Math.max(headersMs, modifiedMs([unit, ...parts]))
    const level = UNOPTIMIZED.some((path) => unit.startsWith(path)) ? ['-O0'] : []
    return { object, isFresh, command: compileCommand(parts, object, prefix, [...flags, ...level]) }
  })
  const stale = jobs.filter(({ isFresh }) => !isFresh)
  await Promise.all(stale.map(({ command }) => runCompiler(...command)))
  const program = join(folder, programName)
  const objects = jobs.map(({ object }) => object)
  await runCompiler(`${prefix}g++`, [...flags, '-pthread', ...objects, ...libraries, '-o', program])
  return program
}

const headers = (): string[] =>
  globSync('{src,test}/**/*.h', { cwd: native }).map((file) => join(native, file))

/** Returns the newest modification time among `files`, or -1 if none exists. */
function modifiedMs(files: readonly string[]): number {
  const times = files.map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? -1)
  return Math.max(-1, ...times)
}

type CompilerCommand = readonly [compiler: string, args: readonly string[]]

function compileCommand(
  sources: readonly string[],
  object: string,
  prefix: string,
  flags: readonly string[],
): CompilerCommand {
  // Sanitizer reports need only line numbers. Full debug information compiles much more slowly.
  const common = [...flags, '-g1', '-c', ...asOneUnit(sources), '-o', object]
  if (sources.includes(LZ4_SOURCE)) return [`${prefix}gcc`, common]
  const strict = ['-std=c++20', '-Wall', '-Wextra', '-Werror']
  const folders = ['-I', join(native, 'src'), ...CORE_HEADERS]
  return [`${prefix}g++`, [...strict, ...folders, ...common]]
}
