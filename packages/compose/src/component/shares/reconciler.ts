import { ReconcileLoop } from '@mycelium/component'
import { holdersOf } from '../project-ca.ts'
import type { SharesContext } from './handlers.ts'
import { openLogin, withSealedPassword } from './sealed-password.ts'
import type { ShareRecord } from './store.ts'

const POLL_INTERVAL_MS = 2_000

/** Encrypts passwords for new full nodes, and drops the copies of revoked ones. Never rejects. */
export async function reconcilePasswords(
  context: SharesContext,
  signal: AbortSignal,
): Promise<void> {
  const { shares, membership } = context
  const isStale = (share: ShareRecord): boolean =>
    membership.node in share.keys &&
    holdersOf(context, share).join() !== Object.keys(share.keys).join()
  const resealed = (share: ShareRecord | undefined): ShareRecord | undefined => {
    const login = share && openLogin(context, share)
    return login ? withSealedPassword(context, share, login.password) : share
  }
  const init = { name: 'shares', intervalMs: POLL_INTERVAL_MS, signal }
  await new ReconcileLoop(context, init).run(async () => {
    for (const { name } of shares.all.filter(isStale))
      await shares.replace(name, resealed, { signal })
  })
}
