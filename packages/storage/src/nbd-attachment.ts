import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createNbdServer } from '@mycelium/nbd'
import { RECONNECT_SECONDS } from './constants.ts'
import type { NativeFastPath } from './native/fast-path.ts'
import type { ReplicatedVolume } from './replicated-volume.ts'
import type { VolumeAttachment } from './volume-engine.ts'

/**
 * Serves a volume on a socket below `folder`. Its path stays the same for as long as the
 * continuity does: a QEMU that reconnects by itself finds the disk as it left it, or none.
 */
export async function attachByNbd(
  volume: ReplicatedVolume,
  { folder, uid }: { readonly folder: string; readonly uid: string },
  deputy: NativeFastPath | undefined,
): Promise<VolumeAttachment<ReplicatedVolume>> {
  const { id, continuity } = volume
  // Short, for the whole path of a socket has 107 bytes.
  const name = hash('sha256', `${uid} ${continuity}`, 'base64url').slice(0, 12)
  const server = createNbdServer({
    folder: join(folder, name),
    exports: [{ name: id, volume }],
    ...(deputy && { interpose: (transmission) => deputy.interpose(transmission) }),
  })
  await server.start()
  const path = server.socketPath
  assert(path !== undefined)
  return {
    volume,
    continuity,
    uri: `nbd+unix:///${id}?socket=${path.split('/').map(encodeURIComponent).join('/')}`,
    blockdev: {
      driver: 'nbd',
      server: { type: 'unix', path },
      export: id,
      discard: 'unmap',
      'reconnect-delay': RECONNECT_SECONDS,
    },
    [Symbol.asyncDispose]: async () => {
      deputy?.resign()
      await server.stop()
      deputy?.close()
      await rmdir(join(folder, name)).catch(() => {}) // a successor may be in it
      await volume[Symbol.asyncDispose]()
    },
  }
}
