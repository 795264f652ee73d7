import { fileURLToPath } from 'node:url'
import { build } from 'rolldown'
import { withPrograms } from '../../test-support/embed-programs.ts'

const SOURCES = {
  moody: new URL('programs/moody-component.ts', import.meta.url),
  toy: new URL('../../packages/node/test/programs/toy-component.ts', import.meta.url),
}

/** Bundles a component with all that it imports, as its author would. */
export async function bundleComponent(name: keyof typeof SOURCES, file: string): Promise<string> {
  await build({
    input: fileURLToPath(SOURCES[name]),
    platform: 'node',
    plugins: [withPrograms],
    resolve: { conditionNames: ['@mycelium/source', 'node', 'default'] },
    checks: { pluginTimings: false },
    output: { file, codeSplitting: false, minify: true },
  })
  return file
}
