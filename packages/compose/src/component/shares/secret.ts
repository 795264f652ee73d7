import { type SecretDeps, SharedSecret } from '@mycelium/component/records'
import type { ShareLogin } from '../../core/model/share-mount.ts'
import { SHARES_PREFIX } from './commands.ts'
import type { ShareRecord } from './store.ts'

/** The password of a share's user. */
export const SHARE_PASSWORD: SharedSecret<ShareRecord> = new SharedSecret({
  records: SHARES_PREFIX,
  field: 'keys',
  purposeOf: ({ name, revision }) => `password of share ${name} ${revision}`,
  nameOf: ({ name }) => name,
  owner: 'the share',
  contents: {
    'share-password': {
      title: 'the password of a share',
      fix:
        'change it at the server, give it to mycelium share add NAME URL --replace, and deploy ' +
        'its projects again',
    },
  },
})

/**
 * Returns the credentials of a share, if it has any.
 * @throws {NotReadyError} if the password is not sealed for this node
 */
export function openLogin(deps: SecretDeps, share: ShareRecord): ShareLogin | undefined {
  if (share.user === undefined) return undefined
  return { user: share.user, password: SHARE_PASSWORD.open(deps, share).toString() }
}
