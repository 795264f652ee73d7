import { isDeepStrictEqual } from 'node:util'
import { SharedSecret } from '@mycelium/component/records'
import { DOMAIN_KEY } from '@mycelium/compose/component'
import type { AcmeAccount } from '../acme.ts'
import type { DomainRecord } from './store.ts'

export type Secrets = Pick<AcmeAccount, 'accountKey' | 'credentials'>

export function parseSecrets(bytes: Buffer): Secrets {
  // SAFETY: `domain set` of a full node has sealed them.
  return JSON.parse(bytes.toString()) as Secrets
}

/** The {@link Secrets} of the domain, as JSON. */
export const DOMAIN_SECRET: SharedSecret<DomainRecord> = new SharedSecret({
  records: DOMAIN_KEY,
  field: 'copies',
  purposeOf: () => 'credentials of the domain',
  owner: 'the domain',
  contents: {
    'dns-login': {
      title: "the login at the domain's DNS provider",
      fix:
        'revoke it at the provider, and give a new one, with any --dns-alias that you use, to ' +
        'mycelium domain set DOMAIN --dns PROVIDER --env-file FILE',
      isSame: (one, other) =>
        isDeepStrictEqual(parseSecrets(one).credentials, parseSecrets(other).credentials),
    },
  },
})
