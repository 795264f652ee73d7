/** Makes the installed program hand over to the release that an upgrade has brought. */
import type { Paths } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { compareVersions } from '@mycelium/component/core'
import { readReleaseLedger } from '@mycelium/management/releases'
import { nodeOptionsIn } from '../core/option-order.ts'
import { IS_LAUNCHED } from '../launch.ts'
import { version } from '../version.ts'

/**
 * Replaces this process with the node's good release, if that is newer than this program. Otherwise
 * it resolves, and the caller runs the command itself.
 */
export async function launch(args: readonly string[]): Promise<void> {
  const paths = IS_LAUNCHED || args[0] === 'internal' ? undefined : pathsIn(args)
  const release = paths && readReleaseLedger(paths).good
  if (!paths || !release || compareVersions(release.version, version()) <= 0) return
  const { handOver } = await import('./hand-over.ts')
  await handOver(paths, release, args)
}

/** Returns the paths that the arguments select. The command itself reports invalid ones. */
function pathsIn(args: readonly string[]): Paths | undefined {
  try {
    return pathsOf(nodeOptionsIn(args))
  } catch {
    return undefined
  }
}
