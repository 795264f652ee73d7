import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'

/** Text replacements that put a known bug back into a source file. */
export type Changes = readonly (readonly [from: string, to: string])[]

/** Loads a copy of a module with a bug patched in. Each replaced text must occur exactly once. */
export async function importPatched<Module>(source: URL, changes: Changes): Promise<Module> {
  let text = stripTypeScriptTypes(readFileSync(source, 'utf8'))
  for (const [from, to] of changes) {
    assert.equal(text.split(from).length, 2, `not once in the core: ${from}`)
    text = text.replace(from, to)
  }
  const module = text.replaceAll(
    /'(\.\/[^']+)'/g,
    (_, path: string) => `'${new URL(path, source)}'`,
  )
  const address = `data:text/javascript,${encodeURIComponent(module)}`
  return (await import(address)) as Module
}
