/**
 * Bundles the command `mycelium` from sources: nothing else has to be built for it. `bin.js` loads
 * from one file the parts that `import()` asks for (ADR 0028).
 */
import { createHash } from 'node:crypto'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type BuildOptions, type OutputChunk } from 'rolldown'
import { parseSync } from 'rolldown/utils'
import {
  DLOPEN_NAME,
  IMPORT_NAME,
  PACK_FILE,
  PARTS_FOLDER,
  URL_NAME,
  writePack,
} from '../packages/node/src/packed/format.ts'
import { root } from './system.ts'

const sources = join(root, 'packages/node/src')
const dist = join(root, 'packages/node/dist')
const target = 'node22.18'

const common: BuildOptions = {
  cwd: root,
  platform: 'node',
  resolve: {
    conditionNames: ['@mycelium/source', 'node', 'default'],
    mainFields: ['module', 'main'],
  },
  checks: { pluginTimings: false, ineffectiveDynamicImport: false },
}

/** Code that `node:vm` compiles has no `import()` but an experimental one. */
function withGivenImport({ fileName, code }: OutputChunk): string {
  return parseSync(fileName, code).module.dynamicImports.reduce(
    (text, { start }) =>
      text.slice(0, start) + IMPORT_NAME + text.slice(start + IMPORT_NAME.length),
    code,
  )
}

async function bundleParts(): Promise<string> {
  const { output } = await build({
    ...common,
    input: join(sources, 'cli.ts'),
    external: ['bufferutil', 'utf-8-validate'],
    transform: { target, define: { 'import.meta.url': URL_NAME, 'process.dlopen': DLOPEN_NAME } },
    output: {
      dir: join(dist, PARTS_FOLDER),
      cleanDir: true,
      // As an ES module, `node:http` alone loads Node's `fetch`: 15 MB and 50 ms.
      format: 'cjs',
      strict: true,
      chunkFileNames: '[name].js',
      // One character beyond Latin-1 doubles the memory that the text of its part takes.
      minify: { compress: true, mangle: true, codegen: { asciiOnly: true } },
      comments: false,
      // Node would copy a map that is named into each report of coverage.
      sourcemap: 'hidden',
    },
  })
  const chunks = output.filter((file) => file.type === 'chunk')
  const parts = new Map(chunks.map((chunk) => [chunk.fileName, withGivenImport(chunk)]))
  const hash = createHash('sha256').update(JSON.stringify([...parts]))
  return writePack(parts, hash.digest('hex').slice(0, 16))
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

/** A program that runs keeps the file that it has opened. */
function replace(name: string, text: string, mode = 0o644): void {
  const fresh = join(dist, PARTS_FOLDER, `${name}.new`)
  writeFileSync(fresh, text, { mode })
  renameSync(fresh, join(dist, name))
}

replace(PACK_FILE, await bundleParts())
const bin = await bundleBin()
replace('bin.js', bin.code, 0o755)
replace('bin.js.map', JSON.stringify(bin.map))
