/** Finds the projects in `examples/`, and the test that each has in this directory. */
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '../../test-support/system.ts'
import type { Project } from './members.ts'

export const EXAMPLES_DIRECTORY: string = join(root, 'examples')

/** The names of all example projects. */
export const EXAMPLES: readonly string[] = globSync('*/main.ts', { cwd: EXAMPLES_DIRECTORY })
  .map((file) => dirname(file))
  .sort()

/** Runs the test of the example `name`: it kills members, and nothing acknowledged is lost. */
export async function runWithKills(name: string, project: Project): Promise<void> {
  const { survivesKills } = (await import(`./${name}.ts`)) as {
    readonly survivesKills: (project: Project) => Promise<void>
  }
  await survivesKills(project)
}
