import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { keepPrograms, keptCommand } from '../guest/keep-programs.ts'
import { openBuildContext, type GuestImageInit, unpackPackages } from '../guest/build-context.ts'
import { newestSystem } from './compose-tree.ts'
import { createDebianDownloads } from './debian-downloads.ts'

/** The version of the cached directory. Increase it when the layout changes. */
const FORMAT = 1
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
  const name = `compose-program-${build.architecture}-${FORMAT}`
  const kept = await build.cache.getOrBuild(name, async (empty) => {
    await using apt = createDebianDownloads(build)
    const tree = join(empty, 'download')
    await mkdir(tree)
    const { files } = await apt.download('Compose', tree, () => [['docker-compose', 'libc6']])
    await unpackPackages(files, tree, build)
    await keepPrograms({ tree, paths: [path], kept: empty }, build)
    await rm(tree, { recursive: true })
  })
  return { command: await keptCommand({ kept, path }, build) }
}
