/** Makes the installed program hand over to the release that an upgrade has brought. */
import type { Paths } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { compareVersions } from '@mycelium/component/core'
import { messageOf } from '@mycelium/interface/errors'
import { nodeOptionsIn } from '../core/option-order.ts'
import { commandIn } from '../program.ts'
import { version } from '../version.ts'
import { readReleaseLedger } from './ledger.ts'
import { IS_LAUNCHED, replaceProcess } from './programs.ts'

/**
 * Replaces this process with the node's good release, if that is newer than this program. Otherwise
 * it resolves, and the caller runs the command itself.
 */
export async function launch(args: readonly string[]): Promise<void> {
  const paths = IS_LAUNCHED || args[0] === 'internal' ? undefined : pathsIn(args)
  const release = paths && readReleaseLedger(paths).good
  if (!paths || !release || compareVersions(release.version, version()) <= 0) return
  const { verifiedProgram } = await import('./verified-program.ts')
  // With --systemd, `up` installs the unit and runs no daemon itself.
  const isDaemon = commandIn(args) === 'up' && !args.includes('--systemd')
  const program = await verifiedProgram(paths, release, { isDaemon }).catch((error: unknown) => {
    const why = messageOf(error)
    process.stderr.write(`warning: ${version()} runs instead of ${release.version}: ${why}\n`)
  })
  if (program) replaceProcess(program, args, { release })
}

/** Returns the paths that the arguments select. The command itself reports invalid ones. */
function pathsIn(args: readonly string[]): Paths | undefined {
  try {
    return pathsOf(nodeOptionsIn(args))
  } catch {
    return undefined
  }
}
