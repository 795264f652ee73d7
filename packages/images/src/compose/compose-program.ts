import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { keepPrograms, keptCommand } from '../guest/keep-programs.ts'
import { beginMaking, type GuestImageInit, unpackPackages } from '../guest/making.ts'
import { newestSystem } from './compose-tree.ts'
import { createDebianDownloads } from './debian-downloads.ts'

/** Changes when the content of the folder changes its form. */
const FORMAT = 1
const path = 'usr/libexec/docker/cli-plugins/docker-compose'

/**
 * The guest's Compose, to be run on this machine: its arguments go behind `command`. Where no guest
 * is made, only Compose is downloaded.
 *
 * Rejects with `ERR_IMAGES_GUEST`, with what to do.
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
