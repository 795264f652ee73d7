import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { keepPrograms, keptCommand } from '../guest/keep-programs.ts'
import { beginMaking, type GuestImageInit, unpackPackages } from '../guest/making.ts'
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
  await using making = await beginMaking(init)
  const system = await newestSystem(making)
  if (system !== undefined) {
    return { command: await keptCommand({ kept: join(system, 'tree'), path }, making) }
  }
  const name = `compose-program-${making.architecture}-${FORMAT}`
  const kept = await making.cache.madeOnce(name, async (empty) => {
    await using apt = createDebianDownloads(making)
    const tree = join(empty, 'download')
    await mkdir(tree)
    const { files } = await apt.download('Compose', tree, () => [['docker-compose', 'libc6']])
    await unpackPackages(files, tree, making)
    await keepPrograms({ tree, paths: [path], kept: empty }, making)
    await rm(tree, { recursive: true })
  })
  return { command: await keptCommand({ kept, path }, making) }
}
