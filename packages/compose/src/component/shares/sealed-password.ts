/** Encrypts the password of a share, so that only full nodes can read it. */
import { openSharedKey, type SharedKey, shareKey } from '@mycelium/component/records'
import type { ShareLogin } from '../../core/shares/share-mount.ts'
import { holdersOf, type KeyDeps } from '../project-ca.ts'
import type { ShareRecord } from './store.ts'

/** Returns the record with its password encrypted for exactly the current full nodes. */
export function withSealedPassword(
  deps: KeyDeps,
  share: ShareRecord,
  password: string,
): ShareRecord {
  const keys = shareKey(Buffer.from(password), sharedKeyOf(share), holdersOf(deps, share))
  return { ...share, keys }
}

/**
 * Returns the credentials of a share, if it has any.
 * @throws {NotReadyError} if the password is not encrypted for this node
 */
export function openLogin(
  { membership, seed }: KeyDeps,
  share: ShareRecord,
): ShareLogin | undefined {
  if (share.user === undefined) return undefined
  const holder = { self: membership.node, seed }
  const password = openSharedKey(sharedKeyOf(share), holder, `the share ${share.name}`)
  return { user: share.user, password: Buffer.from(password).toString() }
}

function sharedKeyOf({ name, revision, keys }: ShareRecord): SharedKey {
  return { purpose: `password of share ${name} ${revision}`, copies: keys }
}
