/**
 * Keeps the programs that our packages start in files, where the compiler or ShellCheck sees them.
 * Builds replace each call of `embed` with its text (`test-support/embed-programs.ts`). A bundle
 * therefore needs no second file, which an update could replace or a hung disk could withhold.
 *
 * @packageDocumentation
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/**
 * Returns the text of a program. Builds find a call only if it has a literal path and
 * `import.meta.url` as its arguments.
 *
 * - For a `.ts` file, the text is CommonJS for `node --eval`, or for a worker with `eval: true`.
 * - Any other file loses its final newline and each line that is only a `#` comment. A comment can
 *   thus change without changing an image or a stored definition that contains the script.
 */
export function embed(path: `./${string}`, base: string): string {
  const file = fileURLToPath(new URL(path, base))
  if (file.endsWith('.ts')) return sourceLoader(file)
  return readFileSync(file, 'utf8')
    .replaceAll(/^ *#.*\n/gm, '')
    .trimEnd()
}

/** Returns code that runs a source file in a thread or process without flags or environment. */
function sourceLoader(file: string): string {
  const cache = process.env['NODE_COMPILE_CACHE']
  // oxlint-disable-next-line mycelium/no-program-string -- builds leave it out
  return `const modules = require('node:module')
${cache ? `modules.enableCompileCache(${JSON.stringify(cache)})` : ''}
modules.registerHooks({
  resolve: (name, context, next) =>
    next(name, { ...context, conditions: ['@mycelium/source', ...context.conditions] }),
})
require(${JSON.stringify(file)})
modules.flushCompileCache()`
}
