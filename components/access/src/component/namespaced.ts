import { NamespacedRecords } from '@mycelium/component/records'
import { ACCOUNTS_KEY } from '../constants.ts'
import { type Accounts, unlessBlank, validKeys } from '../core/accounts.ts'
import { namespacesOfGrants } from '../core/grants.ts'
import { accountsSchema } from './accounts-schema.ts'

/** The grants of people and keys, which would apply to a later namespace of the same name. */
export const NAMESPACED_ACCOUNTS: NamespacedRecords = new NamespacedRecords<Accounts>({
  records: ACCOUNTS_KEY,
  schema: accountsSchema,
  referencesOf: ({ people, keys }) => [
    ...people.flatMap(({ name, grants }) =>
      namespacesOfGrants(grants).map((namespace) => {
        const others = grants.filter((grant) => !grant.startsWith(`${namespace}=`))
        const fix =
          others.length === 0
            ? `mycelium person remove ${name}`
            : `mycelium person set ${name} --grant ${others.join(' --grant ')}`
        return { namespace, message: `${name} still has a role in ${namespace}`, fix }
      }),
    ),
    ...keys.flatMap(({ name, grants = [] }) =>
      namespacesOfGrants(grants).map((namespace) => ({
        namespace,
        message: `the key ${name} still has a role in ${namespace}`,
        fix: `mycelium key remove ${name}`,
      })),
    ),
  ],
  without: (accounts, _, now) => unlessBlank({ ...accounts, keys: validKeys(accounts, now) }),
})
