/** The background process of a mount, which relays NBD between the user and the daemon. */
import { writeFileSync } from 'node:fs'
import { EXIT_OK } from '@mycelium/component'
import { createNbdServer, type NbdSession } from '@mycelium/nbd'
import { execute } from '../commands.ts'
import { relayArguments, type RelayInit } from './kernel.ts'
import { filesIn } from './mount-files.ts'
import { RetryingVolume } from './retrying-volume.ts'
import { handOver, inheritSessions, SuccessorWatch } from './successor.ts'

/** @param release - the version of this program */
export async function runRelay(
  init: RelayInit & { readonly inherits?: boolean },
  release: string | undefined,
  ended: AbortSignal,
): Promise<number> {
  const { folder, daemon, name, resume, bytes, successor } = init
  const files = filesIn(folder)
  const watch = new SuccessorWatch(release, successor)
  let sessions: readonly NbdSession[] = init.inherits ? await inheritSessions() : []
  await using volume = new RetryingVolume({
    id: name,
    sizeBytes: bytes,
    attach: async (signal) => {
      const paths = { socket: daemon }
      const attached = await execute('volume.attach', { name, resume, release }, { paths, signal })
      watch.attached(attached.version)
      return attached
    },
    onFailed: () => writeFileSync(files.failed, ''),
  })
  // This comes before the server stops, because that waits for pending requests.
  ended.addEventListener('abort', () => void volume[Symbol.asyncDispose]())
  /** Returns true if the connections are still here, because no successor has started. */
  const serve = async (): Promise<boolean> => {
    await using server = createNbdServer({ folder: files.relay, exports: [{ name, volume }] })
    await server.start()
    for (const session of sessions) if (!session.stream.destroyed) server.resume(session)
    const program = await watch.next(ended)
    if (program === undefined) return false
    sessions = await server.release()
    try {
      await handOver([...program, ...relayArguments(init)], sessions)
      return false
    } catch (error) {
      process.stderr.write(`the new relay did not start: ${String(error)}\n`)
      return true
    }
  }
  while (await serve());
  return EXIT_OK
}
