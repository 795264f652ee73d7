import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { InputOf, NodeCommands, Paths } from '@mycelium/component'
import { createFileStore, unpackIdentity } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'

/**
 * Restores an identity backup. It runs before the node is opened, which would create a new
 * identity.
 */
export async function restoreIdentity(
  { dataFolder }: Paths,
  { backup, passphrase }: InputOf<NodeCommands['identity.restore']>,
  options: AbortOptions = {},
): Promise<void> {
  await using store = await createFileStore({ folder: join(dataFolder, 'identity') })
  const packed = Uint8Array.from(Buffer.from(backup, 'base64'))
  await unpackIdentity({ store }, { backup: packed, passphrase }, options)
  // The existing audit log was signed by another identity, so it is moved aside.
  const audit = join(dataFolder, 'audit')
  await rename(audit, `${audit}-${Date.now()}`).catch(ignoring('ENOENT'))
}
