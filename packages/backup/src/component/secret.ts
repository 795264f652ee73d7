import { isDeepStrictEqual } from 'node:util'
import { type SecretDeps, SharedSecret } from '@mycelium/component/records'
import { isRevoked } from '@mycelium/identity'
import { BACKUPS_PREFIX, IDENTITIES_PREFIX } from './constants.ts'
import type { SavedIdentity, Target } from './store.ts'

/** The name of the content that opens a repository. */
export const REPOSITORY = 'backup-repository'

export const NEW_REPOSITORY_FIX =
  'note the output of mycelium backup passphrase, which opens the old backups, and then run ' +
  'mycelium backup to URL with an empty directory or bucket'

const loginIn = (bytes: Buffer): unknown => (JSON.parse(String(bytes)) as { login?: unknown }).login

/** The passphrase and the login of the target, as JSON. */
export const TARGET_SECRET: SharedSecret<Target> = new SharedSecret({
  records: `${BACKUPS_PREFIX}target/`,
  field: 'keys',
  purposeOf: ({ revision }) => `access to backups ${revision}`,
  owner: 'the backups',
  contents: {
    [REPOSITORY]: {
      title: 'the key of the backups',
      fix: NEW_REPOSITORY_FIX,
      // A passphrase only wraps the master key of a repository, which never changes.
      isSame: () => true,
      // Each backup has the identity of a full node.
      mustBeReplaced: true,
    },
    'backup-login': {
      title: "the login at the backups' server",
      fix: 'make a new one at that server, give it to mycelium backup to URL, and end the old one',
      isIn: ({ url }) => !/^(?:file|bridge):/.test(url),
      isSame: (one, other) =>
        loginIn(one) !== undefined && isDeepStrictEqual(loginIn(one), loginIn(other)),
    },
  },
})

/** The key of a node that has made a backup. Whoever can open that repository has it. */
export const IDENTITY_SECRET: SharedSecret<SavedIdentity> = new SharedSecret({
  records: IDENTITIES_PREFIX,
  field: 'holders',
  nameOf: ({ node }) => node,
  owner: 'the node',
  // A node that joins later never gets the key of a former repository.
  usersOf: ({ revision }, fullNodes) => (revision === undefined ? [] : fullNodes),
  contents: {
    'node-key': {
      title: 'the key of a node, which is in the backups',
      fix:
        'once the backups have a new repository or are off, run mycelium node replace-key on ' +
        'NAME, or revoke it if it is gone. Until then, a thief can connect as that node',
      isIn: ({ node }, membership) => !isRevoked(membership, node),
      mustBeReplaced: true,
    },
  },
})

/** Returns true if a compromised node could read what is saved to this target. */
export function isExposed(deps: Pick<SecretDeps, 'membership'>, target: Target): boolean {
  return TARGET_SECRET.knownToRevoked(deps, target).some(
    ({ content, isCompromised }) => content === REPOSITORY && isCompromised,
  )
}
