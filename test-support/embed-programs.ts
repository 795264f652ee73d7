/** Replaces each call of `embed` with the text of its program, for all that bundle the sources. */
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'rolldown'
import { embed } from '../packages/interface/src/embed.ts'

const IMPORT = "import { embed } from '@mycelium/interface/embed'"
const CALL = /\bembed\(\s*'(\.\/[^']+)',\s*import\.meta\.url,?\s*\)/g

async function bundleProgram(input: string): Promise<string> {
  const { output } = await build({
    input,
    platform: 'node',
    resolve: { conditionNames: ['@mycelium/source', 'node', 'default'] },
    transform: { target: 'node26' },
    write: false,
    output: { format: 'cjs', strict: true, minify: true, comments: false },
  })
  return output[0].code
}

/**
 * Returns the code of the module `file` with its programs, or undefined if it has none. Lines keep
 * their numbers, so source maps stay valid.
 */
export async function embedPrograms(code: string, file: string): Promise<string | undefined> {
  if (!code.includes(IMPORT)) return undefined
  const texts = new Map<string, string>()
  for (const [call, name] of code.matchAll(CALL)) {
    const path = name as `./${string}`
    const text = path.endsWith('.ts')
      ? await bundleProgram(join(dirname(file), path))
      : embed(path, pathToFileURL(file).href)
    texts.set(call, JSON.stringify(text) + call.replaceAll(/[^\n]/g, ''))
  }
  if (/\bembed\(/.test(code.replaceAll(CALL, '')))
    throw new Error(`${file}: embed takes a literal path and import.meta.url`)
  return code.replace(IMPORT, '').replaceAll(CALL, (call) => texts.get(call) ?? call)
}

/** The plugin for Rolldown. */
export const withPrograms: Plugin = {
  name: 'with-programs',
  transform: {
    filter: { code: IMPORT },
    handler: async (code, file) => ({ code: (await embedPrograms(code, file)) ?? code, map: null }),
  },
}
