/** The background process of a mount, which relays NBD between the user and the daemon. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { EXIT_OK } from '@mycelium/component'
import { createNbdServer } from '@mycelium/nbd'
import { execute } from '../commands.ts'
import { filesIn } from './mount-files.ts'
import { RetryingVolume } from './retrying-volume.ts'

export interface RelayInit {
  readonly folder: string
  /** The daemon's admin socket. */
  readonly daemon: string
  readonly name: string
  readonly resume: number
  readonly bytes: number
}

export async function runRelay(
  { folder, daemon, name, resume, bytes }: RelayInit,
  ended: AbortSignal,
): Promise<number> {
  const files = filesIn(folder)
  const volume = new RetryingVolume({
    id: name,
    sizeBytes: bytes,
    attach: (signal) =>
      execute('volume.attach', { name, resume }, { paths: { socket: daemon }, signal }),
    onFailed: () => writeFileSync(files.failed, ''),
  })
  await using server = createNbdServer({ folder: files.relay, exports: [{ name, volume }] })
  try {
    await server.start()
    if (!ended.aborted) await once(ended, 'abort')
  } finally {
    // This comes first, because the server waits for pending requests.
    await volume[Symbol.asyncDispose]()
  }
  return EXIT_OK
}
