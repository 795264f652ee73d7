import { join } from 'node:path'
import { keptCommand } from '../guest/keep-programs.ts'
import { openBuildContext, type GuestImageInit } from '../guest/build-context.ts'
import { newestSystem } from './compose-tree.ts'
import { keptDebianProgram } from './debian-program.ts'

const path = 'usr/libexec/docker/cli-plugins/docker-compose'

/**
 * Prepares the guest's Compose binary to run on this machine. Append its arguments to `command`. If
 * no Compose guest has been built, only Compose is downloaded.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareComposeProgram(
  init: Omit<GuestImageInit, 'architecture'> = {},
): Promise<{ readonly command: readonly [string, ...string[]] }> {
  await using build = await openBuildContext(init)
  const system = await newestSystem(build)
  if (system !== undefined) {
    return { command: await keptCommand({ kept: join(system, 'tree'), path }, build) }
  }
  const program = { title: 'Compose', debianPackage: 'docker-compose', path }
  return { command: await keptDebianProgram(program, build) }
}
