import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { createNbdServer } from '@mycelium/nbd'
import { RECONNECT_SECONDS } from '../constants.ts'
import type { VolumeRecord } from '../core/record.ts'
import type { NativeFastPath } from '../owner/fast-path.ts'
import type { VolumeAttachment } from '../volume-engine.ts'

/** Returns a name for an attachment's socket. It is short, because a path has at most 107 bytes. */
export function socketNameOf({
  uid,
  continuity,
}: Pick<VolumeRecord, 'uid' | 'continuity'>): string {
  return hash('sha256', `${uid} ${continuity}`, 'base64url').slice(0, 12)
}

/** Returns how other programs reach an export on an NBD socket. */
export function nbdAddressOf({
  path,
  exportName,
}: Readonly<Record<'path' | 'exportName', string>>): Pick<VolumeAttachment, 'uri' | 'blockdev'> {
  return {
    uri: `nbd+unix:///${exportName}?socket=${path.split('/').map(encodeURIComponent).join('/')}`,
    blockdev: {
      driver: 'nbd',
      server: { type: 'unix', path },
      export: exportName,
      discard: 'unmap',
      'reconnect-delay': RECONNECT_SECONDS,
    },
  }
}

/**
 * Serves a volume on an NBD socket under `folder`. The path changes with the continuity, so a QEMU
 * that reconnects finds either the disk as it left it or no socket.
 */
export async function attachByNbd<Volume extends BlockVolume & { readonly continuity: number }>(
  volume: Volume,
  { folder, uid }: { readonly folder: string; readonly uid: string },
  fastPath?: NativeFastPath,
): Promise<VolumeAttachment<Volume>> {
  const { id, continuity } = volume
  const name = socketNameOf({ uid, continuity })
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
    ...nbdAddressOf({ path, exportName: id }),
    [Symbol.asyncDispose]: async () => {
      fastPath?.resign()
      await server.stop()
      fastPath?.close()
      await rmdir(join(folder, name)).catch(() => {}) // A successor may be using it.
      await volume[Symbol.asyncDispose]()
    },
  }
}
