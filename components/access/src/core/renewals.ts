/** The credentials that a new CA ends, which the accounts list until each is renewed. */
import type { UnixMs } from '@mycelium/interface'
import { ACCOUNTS_BYTES_MAX } from '../constants.ts'
import { type Accounts, isSshKey, type Key, type Renewal } from './accounts.ts'
import { isBrowser } from './browser-keys.ts'

/** Returns true for a code that sets a password. Other invitations are for the command line. */
const isCode = ({ name }: Key): boolean => name.endsWith('.code')
const isOfCommandLine = (key: Key): boolean =>
  key.kind !== 'api' && !isSshKey(key) && !isBrowser(key) && !isCode(key)

/**
 * Ends the keys and passwords that their holders send to a server. Whoever has had the key of the
 * CA may have collected them. SSH keys, passkeys and devices never leave their holders. A
 * delegation whose login is unknown may come from such a key.
 */
export function withoutSharedSecrets(accounts: Accounts): Accounts {
  const { people, keys, renewals: earlier = [] } = accounts
  const ofPeople = people.flatMap(({ name: person, password }) => {
    const own = keys.filter((key) => key.person === person)
    const had = { login: own.some(isOfCommandLine), password: !!password || own.some(isCode) }
    return (['login', 'password'] as const)
      .filter(
        (kind) => had[kind] && !earlier.some((one) => one.kind === kind && one.name === person),
      )
      .map((kind) => ({ kind, name: person, person }))
  })
  const ofKeys = keys.flatMap(({ kind, name, person, grants, expiresAtMs }) =>
    kind === 'api' ? { kind, name, person, grants, expiresAtMs } : [],
  )
  return {
    ...accounts,
    people: people.map((person) => ({ ...person, password: undefined, delegations: undefined })),
    keys: keys.filter(isSshKey),
    renewals: [...earlier, ...ofPeople, ...ofKeys],
  }
}

/** Leaves out the renewals that are done or needless, and the oldest if the record is full. */
export function withDueRenewals(accounts: Accounts, now: UnixMs): Accounts {
  const due = (accounts.renewals ?? []).filter((one) => isDue(accounts, one, now))
  const isTooLarge = (): boolean =>
    JSON.stringify({ ...accounts, renewals: due }).length > ACCOUNTS_BYTES_MAX
  while (due.length > 0 && isTooLarge()) due.shift()
  return { ...accounts, renewals: due.length > 0 ? due : undefined }
}

function isDue({ people, keys }: Accounts, renewal: Renewal, now: UnixMs): boolean {
  const { kind, name, person, expiresAtMs = Infinity } = renewal
  const owner = people.find((one) => one.name === person)
  if (person !== undefined && owner === undefined) return false
  switch (kind) {
    case 'login':
      return !keys.some((key) => key.person === name && key.kind === kind && isOfCommandLine(key))
    case 'password':
      return owner?.password === undefined
    case 'api':
      return now < expiresAtMs && !keys.some((key) => key.name === name)
  }
}
