import { openBuildContext, type GuestImage, type GuestImageInit } from './build-context.ts'
import { preparePackagedGuest } from './packaged-guest.ts'

/**
 * Prepares a guest that runs the distribution's unmodified Redis, in memory only. It listens on
 * port 6379 of all its addresses, without authentication. It is ready when it prints `Ready to
 * accept connections`. 256 MiB of memory are enough to start with.
 *
 * Rejects with `ERR_IMAGES_GUEST` or `ERR_IMAGES_NO_COMPILER`, each with a suggested fix.
 */
export async function prepareRedisGuest(init: GuestImageInit = {}): Promise<GuestImage> {
  await using build = await openBuildContext(init)
  return await preparePackagedGuest(build, {
    name: 'redis',
    packageNames: ['redis-server', 'redis-tools'],
    program: {
      arguments: [
        ...['/usr/bin/redis-server', '--bind', '0.0.0.0', '--protected-mode', 'no'],
        ...['--save', '', '--appendonly', 'no'],
      ],
      user: NOBODY,
    },
    // Redis asks for this setting at startup.
    kernelSettings: ['sysctl.vm.overcommit_memory=1'],
  })
}

/** Debian's and Ubuntu's nobody and nogroup, which own no files. */
const NOBODY = { uid: 65_534, gid: 65_534 }
