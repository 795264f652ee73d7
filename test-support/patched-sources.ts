/** Loads a simulation with a known bug patched into its sources. No file is changed. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire, registerHooks, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { packagePath } from './package-paths.ts'
import { root } from './system.ts'

export interface Patch {
  /** The path of a source, beginning with its package's name. */
  readonly file: string
  /** The text to replace, which must occur exactly once. */
  readonly right: string
  readonly wrong: string
}

interface Source {
  /** The text without its types. */
  readonly code: string
  /** The paths of the sources that it imports, by specifier. */
  readonly imports: ReadonlyMap<string, string>
}

/** Matches the specifier in a static import or export of one of our own modules. */
const IMPORT = /^(?:import|export)\b[\w\s{},*$]*'((?:\.|@mycelium\/)[^']+)'/gm

const sources = new Map<string, Source>()
let loads = 0

function sourceOf(path: string): Source {
  const known = sources.get(path)
  if (known !== undefined) return known
  const code = stripTypeScriptTypes(readFileSync(path, 'utf8'))
  const require = createRequire(path)
  const specifiers = [...code.matchAll(IMPORT)].map(([, specifier = '']) => specifier)
  const source = { code, imports: new Map(specifiers.map((one) => [one, require.resolve(one)])) }
  sources.set(path, source)
  return source
}

/** Returns the text of each patched source, by path. */
function applyPatches(patches: readonly Patch[]): Map<string, string> {
  const texts = new Map<string, string>()
  for (const { file, right, wrong } of patches) {
    const path = join(root, packagePath(file))
    const parts = (texts.get(path) ?? readFileSync(path, 'utf8')).split(right)
    assert.equal(parts.length, 2, `${file} must contain this text exactly once: ${right}`)
    texts.set(path, parts.join(wrong))
  }
  return texts
}

/** Returns `paths`, and the sources through which `entry` imports them. */
function withImporters(paths: Iterable<string>, entry: string): Set<string> {
  // Both loops also visit the elements that they add.
  const importers = new Map<string, string[]>([[entry, []]])
  for (const path of importers.keys()) {
    for (const imported of sourceOf(path).imports.values()) {
      importers.set(imported, [...(importers.get(imported) ?? []), path])
    }
  }
  const found = new Set(paths)
  for (const path of found) {
    for (const one of importers.get(path) ?? assert.fail(`${path} is not imported`)) found.add(one)
  }
  return found
}

/**
 * Imports a module with patches. Only the patched sources and their importers are loaded again, so
 * all other code stays compiled and optimized from one bug to the next.
 * @param file - the module's path, beginning with its package's name
 */
export async function importPatched(file: string, patches: readonly Patch[]): Promise<unknown> {
  const entry = join(root, packagePath(file))
  const texts = applyPatches(patches)
  const reloaded = withImporters(texts.keys(), entry)
  const query = `?patched=${++loads}`
  const urlOf = (path: string): string =>
    pathToFileURL(path).href + (reloaded.has(path) ? query : '')
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      const { parentURL = '' } = context
      if (!parentURL.endsWith(query)) return next(specifier, context)
      const path = sourceOf(fileURLToPath(parentURL)).imports.get(specifier)
      if (path === undefined) return next(specifier, context)
      return { url: urlOf(path), shortCircuit: true }
    },
    load(url, context, next) {
      if (!url.endsWith(query)) return next(url, context)
      const path = fileURLToPath(url)
      const text = texts.get(path)
      const source = text === undefined ? sourceOf(path).code : stripTypeScriptTypes(text)
      return { format: 'module', source, shortCircuit: true }
    },
  })
  try {
    return await import(urlOf(entry))
  } finally {
    hooks.deregister()
  }
}
