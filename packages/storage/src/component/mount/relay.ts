/** The process that stays behind a mount, between the daemon and whoever uses the volume. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { EXIT_OK } from '@mycelium/component'
import { createNbdServer } from '@mycelium/nbd'
import { carryOut } from '../commands.ts'
import { filesIn } from './mount-files.ts'
import { RetryingVolume } from './retrying-volume.ts'

export interface RelayInit {
  readonly folder: string
  /** Its admin socket. */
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
      carryOut('volume.attach', { name, resume }, { paths: { socket: daemon }, signal }),
    onFailed: () => writeFileSync(files.failed, ''),
  })
  await using server = createNbdServer({ folder: files.relay, exports: [{ name, volume }] })
  try {
    await server.start()
    if (!ended.aborted) await once(ended, 'abort')
  } finally {
    await volume[Symbol.asyncDispose]() // first: the server waits for requests
  }
  return EXIT_OK
}
