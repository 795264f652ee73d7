/** Shared code of the scripts that boot guests with the build of a release. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { prepareShop, SHOP, writeShop } from '../../components/drills/src/drill/project/shop.ts'
import type { Deployed } from '../../components/drills/src/testing.ts'
import {
  DIRECTORY,
  isIsolated,
  isolate,
  isRoot,
  type Network,
  nodeOf,
  PROGRAM,
} from './released-network.ts'
import { EXIT_MACHINE_LACKS, root } from '../../test-support/system.ts'

export const LAN_RANGE = '192.168.91.240-249'

/**
 * A script that downloads the guests in a checkout. Releases from before Compose projects lack the
 * last two functions.
 */
const FETCH_GUESTS = `
  const images = await import('@mycelium/images')
  await images.prepareGuestImage()
  await images.prepareRedisGuest()
  await images.prepareComposeGuest?.()
  await images.prepareContainerArchive?.('redis')`

/**
 * Begins a script that boots guests with the release in `checkout`. It fills the cache of guests
 * for both builds, because nothing can be downloaded later, and calls {@link isolate}. It exits
 * with a message if `checkout` is not built or the machine lacks something.
 *
 * @param fetchMore - further statements that download something with `images`
 * @returns the program of the release
 */
export function isolateWithGuests(checkout: string, fetchMore: string = ''): string {
  const program = resolve(checkout, PROGRAM)
  if (!existsSync(program))
    exitWith(2, `${checkout} is not a built checkout: ${program} is missing`)
  if (!isRoot) exitWith(EXIT_MACHINE_LACKS, 'only root may run a guest as another user')
  const script = `${FETCH_GUESTS}\n${fetchMore}`
  for (const build of isIsolated ? [] : [checkout, root]) {
    const line = ['--conditions=@mycelium/source', '--input-type=module', '-e', script]
    // The releases read a guest's files with a recursive readdir, which follows links in Node 26.
    const node = nodeOf(resolve(build, PROGRAM))
    execFileSync(node, line, { cwd: join(build, 'packages/node'), stdio: 'inherit' })
  }
  const lacks = isolate()
  return lacks === undefined ? program : exitWith(EXIT_MACHINE_LACKS, lacks)
}

export function exitWith(code: number, message: string): never {
  console.error(message)
  process.exit(code)
}

/** Deploys the Compose project of the drills. Editions differ in the web service alone. */
export async function deployShop(
  network: Network,
  node: string,
  edition: number,
  options: readonly string[] = [],
): Promise<Deployed> {
  const project = join(DIRECTORY, SHOP)
  await writeShop(project, edition)
  const archive = await prepareShop({ signal: new AbortController().signal, onProgress: () => {} })
  const line = ['deploy', project, '--archive', archive, ...options, '-o', 'json']
  return JSON.parse(await network.run(node, line)) as Deployed
}
