import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import type { Logger } from '@mycelium/interface'
import type { NodeParts } from '@mycelium/membership'
import type { OwnRevocation } from '../core/own-revocation.ts'

/**
 * Tells `own` which peers accept this node, and which refuse it as revoked. The signed fact is kept
 * in a file, since no member may be in reach after a restart. It is verified again at each start,
 * so it has no effect once it is overruled, or once the node has another certificate.
 */
export async function watchRevocation(
  { membership, paths }: NodeParts,
  own: OwnRevocation,
  logger: Logger,
): Promise<AsyncDisposable> {
  const path = join(paths.dataFolder, 'revocation')
  const ownFact = (): Uint8Array | undefined => {
    const { network } = membership.status()
    return network && membership.state?.revocationOf?.(network.certificate)
  }
  const stored = await readStateFile(path)
  if (stored) membership.state?.noteRevocation?.(stored)
  let saved = stored && ownFact()
  if (ownFact()) own.refused({ by: undefined, hasFact: true, authorities: [] })
  let writing = Promise.resolve()
  membership.addEventListener('member:proven', ({ detail: { node } }) => own.accepted(node))
  membership.addEventListener('member:refused', ({ detail: { reason, isByPeer, node } }) => {
    if (!isByPeer || reason !== 'revoked') return
    const fact = ownFact()
    const { authorities = [] } = membership.status().network ?? {}
    own.refused({ by: node, hasFact: fact !== undefined, authorities })
    if (fact === undefined || (saved && Buffer.compare(fact, saved) === 0)) return
    saved = fact
    writing = writing
      .then(() => writeStateFile(path, fact))
      .catch((error: unknown) => {
        saved = undefined
        logger.log('warn', 'failed to save the revocation of this node', { error })
      })
  })
  return { [Symbol.asyncDispose]: () => writing }
}
