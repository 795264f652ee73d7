import { SharedSecret } from '@mycelium/component/records'
import { WITNESSES_PREFIX } from './constants.ts'

export interface WithLogins {
  readonly url: string
  readonly logins?: Readonly<Record<string, string>> | undefined
}

/**
 * The user and password of a witness, on two lines. They are bound to the URL, so copying them into
 * another record cannot send them to another server.
 */
export const WITNESS_LOGIN: SharedSecret<WithLogins> = new SharedSecret({
  records: WITNESSES_PREFIX,
  field: 'logins',
  purposeOf: ({ url }) => `log-in of the place ${url}`,
  // The component chooses among the replicas, because a record has room for only a few copies.
  usersOf: () => [],
  nameOf: ({ url }) => url,
  owner: 'the witness',
  contents: {
    'witness-login': {
      title: 'the login of a witness',
      fix: 'give a new one to mycelium witness add NAME, and end the old one at its server',
    },
  },
})
