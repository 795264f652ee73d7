/**
 * Bundles the command `mycelium` from the sources, so nothing else has to be built first. `bin.js`
 * loads the parts (chunks) that `import()` requests from one file (ADR 0028).
 */
import { createHash } from 'node:crypto'
import { renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build, type BuildOptions, type OutputChunk, type Plugin } from 'rolldown'
import { parseSync } from 'rolldown/utils'
import {
  DLOPEN_NAME,
  IMPORT_NAME,
  PACK_FILE,
  PARAMETERS,
  PARTS_FOLDER,
  URL_NAME,
  writePack,
} from '../../packages/node/src/packed/format.ts'
import { withPrograms } from '../../test-support/embed-programs.ts'
import { root } from '../../test-support/system.ts'
import { collectBytecode } from './bytecode.ts'
import { bundlePage } from './page.ts'

const sources = join(root, 'packages/node/src')
const dist = join(root, 'packages/node/dist')
const target = 'node26'

/**
 * The target size of a part before minification. To parse a part, V8 takes ten times its size from
 * `malloc`, which keeps that memory: 7 MB in a daemon with libp2p in one part. With a smaller size,
 * more calls cross between parts.
 */
const SLICE_BYTES = 300_000

/** Consecutive modules of a large part, which become a part of their own. */
interface Slice {
  readonly name: string
  readonly moduleIds: string[]
  /** The slice that runs before it. */
  readonly after: string | undefined
}

/**
 * Marks the reflect-metadata polyfill as an ES module. As CommonJS it would run in the slice that
 * imports it, after modules that depend on it.
 */
const polyfillInPlace: Plugin = {
  name: 'polyfill-in-place',
  transform: {
    filter: { id: /\/node_modules\/reflect-metadata\// },
    handler: (code) => ({ code: `${code}\nexport {}`, map: null }),
  },
}

/** Leaves out the optional addons of ssh2, so that the bundle never looks for them on a machine. */
const withoutSshAddons: Plugin = {
  name: 'without-ssh-addons',
  resolveId: { filter: { id: /^cpu-features$|\/sshcrypto\.node$/ }, handler: () => '\0no-addon' },
  load: { filter: { id: /no-addon$/ }, handler: () => 'module.exports = undefined' },
}

/**
 * Leaves out the curves that libp2p imports, 50 kB which every daemon would load. It needs them
 * only for secp256k1, and to derive a key from a seed. Members and edges have whole Ed25519 keys,
 * which it gives to Node's crypto. A stranger's secp256k1 key is refused like a malformed one.
 */
const withoutLibp2pCurves: Plugin = {
  name: 'without-libp2p-curves',
  resolveId: {
    filter: { id: /^@noble\/curves\/(?:ed25519|secp256k1)\.js$/ },
    handler: (_, importer) => (importer?.includes('/@libp2p/crypto/') ? '\0no-curves' : null),
  },
  load: {
    filter: { id: /no-curves$/ },
    handler: () => `const none = new Proxy({}, { get() { throw new Error('unsupported key') } })
      export { none as ed25519, none as secp256k1 }`,
  },
}

/** How Rolldown exports a name to other parts, before minification. */
const EXPORT_GETTER =
  /^Object\.defineProperty\(exports, (\S+), \{\s+enumerable:[^}]+return (\S+);\s+\}\s+\}\);$/gm

/**
 * Exports constants, functions and classes by assignment. Only a variable needs the getter that
 * Rolldown writes, and getters would be a tenth of the code that a command loads. They follow all
 * mapped code, so the source map stays valid.
 */
const withPlainExports: Plugin = {
  name: 'with-plain-exports',
  renderChunk: (code, { fileName }) => {
    const fixed = new Set(
      parseSync(fileName, code).program.body.flatMap((node) => {
        if (node.type === 'FunctionDeclaration') return node.id?.name ?? []
        if (node.type !== 'VariableDeclaration') return []
        // Rolldown writes the declaration of a class as `var Name = class`.
        return node.declarations
          .filter(({ init }) => node.kind === 'const' || init?.type === 'ClassExpression')
          .flatMap(({ id }) => (id.type === 'Identifier' ? id.name : []))
      }),
    )
    const plain = (getter: string, key: string, name: string): string =>
      fixed.has(name) ? `exports[${key}] = ${name};` : getter
    return { code: code.replace(EXPORT_GETTER, plain), map: null }
  },
}

const common: BuildOptions = {
  cwd: root,
  platform: 'node',
  resolve: {
    conditionNames: ['@mycelium/source', 'node', 'default'],
    mainFields: ['module', 'main'],
  },
  checks: { pluginTimings: false, ineffectiveDynamicImport: false },
}

/**
 * Replaces each `import()` with a call of the loader's function, because code that `node:vm`
 * compiles has only an experimental `import()`.
 */
function withGivenImport({ fileName, code }: OutputChunk): string {
  return parseSync(fileName, code).module.dynamicImports.reduce(
    (text, { start }) =>
      text.slice(0, start) + IMPORT_NAME + text.slice(start + IMPORT_NAME.length),
    code,
  )
}

async function split(slices: readonly Slice[]): Promise<readonly OutputChunk[]> {
  const partOf = new Map(slices.flatMap(({ name, moduleIds }) => moduleIds.map((id) => [id, name])))
  const { output } = await build({
    ...common,
    input: join(sources, 'cli.ts'),
    preserveEntrySignatures: 'allow-extension',
    plugins: [
      polyfillInPlace,
      withoutSshAddons,
      withoutLibp2pCurves,
      withPrograms,
      withPlainExports,
    ],
    external: ['bufferutil', 'utf-8-validate'],
    // The re-exports of our packages form cycles between chunks, which rule this optimization out.
    experimental: { chunkOptimization: { avoidRedundantChunkLoads: false } },
    transform: {
      target,
      define: { 'import.meta.url': URL_NAME, 'process.dlopen': DLOPEN_NAME },
    },
    output: {
      dir: join(dist, PARTS_FOLDER),
      cleanDir: true,
      // As an ES module, `node:http` alone loads Node's `fetch`: 15 MB and 50 ms.
      format: 'cjs',
      strict: true,
      postBanner: `(function(${PARAMETERS.join()}){`,
      postFooter: '})',
      chunkFileNames: '[name].js',
      codeSplitting: {
        includeDependenciesRecursively: false,
        // Every process runs the initial modules. Split by their other importers, they would be
        // over a hundred parts, with 17 kB of code only to import each other.
        groups: [{ name: (id) => partOf.get(id) }, { name: 'start', tags: ['$initial'] }],
      },
      intro: (chunk) => {
        const after = slices.find(({ name }) => name === chunk.name)?.after
        return after === undefined ? '' : `require('./${after}.js');`
      },
      // One character beyond Latin-1 would double the memory that a part's text takes.
      minify: { compress: true, mangle: true, codegen: { asciiOnly: true } },
      comments: false,
      // Node would copy a referenced source map into every coverage report.
      sourcemap: 'hidden',
    },
  })
  return output.filter((file) => file.type === 'chunk')
}

/**
 * Cuts a large part into slices. Returns none for a small part.
 * @param uncut - the modules with which no slice may begin
 */
function cut(chunk: OutputChunk, uncut: ReadonlySet<string>): readonly Slice[] {
  const slices: Slice[] = []
  let bytes = Infinity
  for (const id of chunk.moduleIds) {
    if (bytes > SLICE_BYTES) {
      const name = `${basename(chunk.fileName, '.js')}-${slices.length}`
      if (!uncut.has(id)) slices.push({ name, moduleIds: [], after: slices.at(-1)?.name })
      bytes = 0
    }
    slices.at(-1)?.moduleIds.push(id)
    bytes += chunk.modules[id]?.renderedLength ?? 0
  }
  return slices.length > 1 ? slices : []
}

/** True if an earlier slice imports this one, which means that the cut splits an import cycle. */
function isNeededEarlier(
  slice: Slice,
  slices: readonly Slice[],
  chunks: readonly OutputChunk[],
): boolean {
  const index = slices.indexOf(slice)
  const first = slices.findLastIndex(({ after }, at) => at <= index && after === undefined)
  const earlier = slices.slice(first, index).map(({ name }) => name)
  return chunks.some(
    ({ name, imports }) => earlier.includes(name) && imports.includes(`${slice.name}.js`),
  )
}

/**
 * Bundles with large parts cut into slices. Retries without the cuts that split an import cycle.
 */
async function splitSmall(): Promise<readonly OutputChunk[]> {
  const whole = await split([])
  const uncut = new Set<string>()
  for (;;) {
    const slices = whole.flatMap((chunk) => cut(chunk, uncut))
    const chunks = await split(slices)
    const bad = slices.filter((slice) => isNeededEarlier(slice, slices, chunks))
    if (bad.length === 0) return chunks
    for (const id of bad.flatMap(({ moduleIds }) => moduleIds)) uncut.add(id)
  }
}

function pack(entries: ReadonlyMap<string, Buffer>): Buffer {
  const hash = createHash('sha256').update(writePack(entries, ''))
  return writePack(entries, hash.digest('hex').slice(0, 16))
}

async function bundleBin(): Promise<OutputChunk> {
  const { output } = await build({
    ...common,
    input: join(sources, 'bin.ts'),
    resolve: { ...common.resolve, alias: { './cli.ts': join(sources, 'packed/cli.ts') } },
    transform: { target },
    write: false,
    output: { dir: dist, codeSplitting: false, minify: true, sourcemap: 'hidden' },
  })
  return output[0]
}

/** Replaces a file by renaming, so that a running program keeps the file that it has opened. */
function replace(name: string, content: string | Buffer, mode = 0o644): void {
  const fresh = join(dist, PARTS_FOLDER, `${name}.new`)
  writeFileSync(fresh, content, { mode })
  renameSync(fresh, join(dist, name))
}

await bundlePage()
const chunks = await splitSmall()
const parts = new Map(chunks.map((chunk) => [chunk.fileName, Buffer.from(withGivenImport(chunk))]))
const bin = await bundleBin()
replace(PACK_FILE, pack(parts))
replace('bin.js', bin.code, 0o755)
replace('bin.js.map', JSON.stringify(bin.map))
replace(PACK_FILE, pack(new Map([...parts, ...(await collectBytecode(dist))])))
