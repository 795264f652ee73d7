import {
  DaemonReleases,
  type DaemonReleasesDeps,
  type DaemonReleasesInit,
  type Launch,
} from '@mycelium/management/releases'
import { trustedKeysOf } from '../config/trusted-keys.ts'
import { ownLaunch } from '../launch.ts'
import { PACKAGE_URL } from '../version.ts'

/** Creates the releases of this program. */
export function createReleases(
  deps: Omit<DaemonReleasesDeps, 'program'>,
  init: DaemonReleasesInit,
  launch: Launch = ownLaunch(),
): DaemonReleases {
  const program = { launch, packageUrl: PACKAGE_URL, trustedKeysOf }
  return new DaemonReleases({ ...deps, program }, init)
}
