/**
 * Embeds the thread of `@mycelium/processes` as source text, in the library and in the command. A
 * separate file could be replaced by an update while the daemon runs.
 */
import { dirname, join } from 'node:path'
import { build } from 'rolldown'

/** Matches the path of the module that builds replace. */
export const THREAD_ENTRY_PATH: RegExp = /\/packages\/processes\/src\/program\/thread-entry\.ts$/

/** Returns the code that replaces the module at that path. */
export async function embedThread(path: string): Promise<string> {
  const { output } = await build({
    input: join(dirname(path), 'thread-main.ts'),
    platform: 'node',
    resolve: { conditionNames: ['@mycelium/source', 'node', 'default'] },
    transform: { target: 'node26' },
    write: false,
    output: { format: 'cjs', strict: true, minify: true, comments: false },
  })
  return `export const THREAD_ENTRY = ${JSON.stringify(output[0].code)}`
}
