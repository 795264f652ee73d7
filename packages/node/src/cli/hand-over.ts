import type { Paths, Release } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { verifiedProgram } from '@mycelium/management/releases'
import { trustedKeysOf } from '../config/trusted-keys.ts'
import { ownLaunch, replaceProcess } from '../launch.ts'
import { version } from '../version.ts'
import { commandIn } from './program.ts'

/** Replaces this process with a release, or warns and resolves if that cannot be verified. */
export async function handOver(
  paths: Paths,
  release: Release,
  args: readonly string[],
): Promise<void> {
  const own = { launch: ownLaunch(), trustedKeysOf }
  // With --systemd, `up` installs the unit and runs no daemon itself.
  const isDaemon = commandIn(args) === 'up' && !args.includes('--systemd')
  const program = await verifiedProgram(own, paths, release, { isDaemon }).catch(
    (error: unknown) => {
      const why = messageOf(error)
      process.stderr.write(`warning: ${version()} runs instead of ${release.version}: ${why}\n`)
    },
  )
  if (program) replaceProcess(program, args, { release })
}
