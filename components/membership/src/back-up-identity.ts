import type { InputOf, NodeCommands, ResultOf } from '@mycelium/component'
import { createSystemRandom, NotMemberError, packIdentity } from '@mycelium/identity'
import type { NodeParts } from './node-parts.ts'

/** Returns the encrypted backup that `restoreIdentity` reads. */
export async function backUpIdentity(
  { membership, store }: NodeParts,
  { passphrase }: InputOf<NodeCommands['identity.backup']>,
): Promise<ResultOf<NodeCommands['identity.backup']>> {
  if (!membership.status().network) throw new NotMemberError()
  const packed = await packIdentity({ store, random: createSystemRandom() }, { passphrase })
  return { backup: Buffer.from(packed).toString('base64') }
}
