import { join } from 'node:path'
import { build } from 'rolldown'

/** Bundles a component of `programs/` with all that it imports, as its author would. */
export async function bundleComponent(name: string, file: string): Promise<string> {
  await build({
    input: join(import.meta.dirname, `programs/${name}-component.ts`),
    platform: 'node',
    resolve: { conditionNames: ['@mycelium/source', 'node', 'default'] },
    checks: { pluginTimings: false },
    output: { file, codeSplitting: false, minify: true },
  })
  return file
}
