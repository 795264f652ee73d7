import type { Membership } from '@mycelium/identity'
import type { OwnRevocation } from '../core/own-revocation.ts'

/** Tells `own` which peers accept this node, and which refuse it as revoked. */
export function watchRevocation(membership: Membership, own: OwnRevocation): void {
  membership.addEventListener('member:proven', ({ detail: { node } }) => own.accepted(node))
  membership.addEventListener('member:refused', ({ detail: { reason, isByPeer, node } }) => {
    if (!isByPeer || reason !== 'revoked') return
    const { network } = membership.status()
    if (network === undefined) return
    const hasFact = membership.state?.revocationOf?.(network.certificate) !== undefined
    own.refused({ by: node, hasFact, authorities: network.authorities })
  })
}
