/**
 * Measures which lines of the packages run in vitest's workers. V8's own coverage also counts
 * in every dependency, costs a call for each block, and rules out Node's compile cache. A marker in
 * the source is a single store.
 */
import { hash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { instrument } from './statements.ts'
import { root } from '../../test-support/system.ts'

const directory = process.env['MYCELIUM_WORKER_COVERAGE'] ?? ''
/** The instrumented sources, which all workers of a CI run share. */
const cache = join(directory, 'sources')

/** The flags that the markers set, by file and line. */
const linesRun: Record<string, Uint8Array> = {}

function withMarkers(file: string): string {
  const source = readFileSync(file, 'utf8')
  const cached = join(cache, hash('sha256', file + source))
  if (existsSync(cached)) return readFileSync(cached, 'utf8')
  const size = source.split('\n').length + 1
  const flags = `globalThis.linesRun[${JSON.stringify(file)}]??=new Uint8Array(${size})`
  const code = instrument(source, flags)
  // The rename keeps other workers from reading a part of the file.
  writeFileSync(`${cached}.${process.pid}`, code)
  renameSync(`${cached}.${process.pid}`, cached)
  return code
}

/** Writes the lines that have run since the last report. */
export function writeReport(): void {
  const report: Record<string, number[]> = {}
  for (const [file, flags] of Object.entries(linesRun)) {
    if (!flags.includes(1)) continue
    report[file] = [...flags.keys()].filter((line) => flags[line] === 1)
    flags.fill(0)
  }
  writeFileSync(join(directory, `${randomUUID()}.json`), JSON.stringify(report))
}

mkdirSync(cache, { recursive: true })
Object.assign(globalThis, { linesRun })
registerHooks({
  load(url, context, next) {
    const file = url.startsWith('file:') ? fileURLToPath(url) : root
    if (!/^(?:packages|components)\/[^/]+\/src\/.*\.ts$/.test(relative(root, file)))
      return next(url, context)
    return { format: 'module-typescript', source: withMarkers(file), shortCircuit: true }
  },
})
