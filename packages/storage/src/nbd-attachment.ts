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
 * Serves a volume on an NBD socket under `folder`. The path changes with the continuity, so a QEMU
 * that reconnects finds either the disk as it left it or no socket.
 */
export async function attachByNbd(
  volume: ReplicatedVolume,
  { folder, uid }: { readonly folder: string; readonly uid: string },
  fastPath: NativeFastPath | undefined,
): Promise<VolumeAttachment<ReplicatedVolume>> {
  const { id, continuity } = volume
  // The name is short, because a socket path is limited to 107 bytes.
  const name = hash('sha256', `${uid} ${continuity}`, 'base64url').slice(0, 12)
  const server = createNbdServer({
    folder: join(folder, name),
    exports: [{ name: id, volume }],
    ...(fastPath && { interpose: (transmission) => fastPath.interpose(transmission) }),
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
      fastPath?.resign()
      await server.stop()
      fastPath?.close()
      await rmdir(join(folder, name)).catch(() => {}) // A successor may be using it.
      await volume[Symbol.asyncDispose]()
    },
  }
}
