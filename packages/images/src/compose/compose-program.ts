import { basename, join } from 'node:path'
import { keptCommand } from '../guest/keep-programs.ts'
import { openBuildContext, type GuestImageInit } from '../guest/build-context.ts'
import { systemPrefixOf } from './compose-tree.ts'
import { programRecipe } from './debian-program.ts'
import { keptPackages } from './kept-packages.ts'

const path = 'usr/libexec/docker/cli-plugins/docker-compose'

/**
 * Prepares the guest's Compose binary to run on this machine. Append its arguments to `command`. If
 * no Compose guest has been built in the last week, only Compose is downloaded.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareComposeProgram(
  init: Omit<GuestImageInit, 'architecture'> = {},
): Promise<{ readonly command: readonly [string, ...string[]] }> {
  await using build = await openBuildContext(init)
  const recipe = programRecipe({ title: 'Compose', debianPackage: 'docker-compose', path }, build)
  const system = systemPrefixOf(build)
  const others = [system, ...(recipe.others ?? [])]
  const folder = await keptPackages({ ...recipe, others }, build, {})
  const kept = basename(folder).startsWith(system) ? join(folder, 'tree') : folder
  return { command: await keptCommand({ kept, path }, build) }
}
