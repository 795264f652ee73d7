/** Lists and changes the delegations, which let work go on in the name of a person or a key. */
import type { UnixMs } from '@mycelium/interface'
import { type Accounts, type Delegation, type Key, type Person, validKeys } from './accounts.ts'

/** A delegation with the name that `key list` shows, and the key whose roles it has. */
export interface HeldDelegation extends Delegation {
  readonly name: string
  readonly key: Key
}

/** Lists the valid delegations. Those of a person have the roles of a login. */
export function delegationsIn(accounts: Accounts, now: UnixMs): HeldDelegation[] {
  const ofPeople = accounts.people.map(({ name, delegations }): Key => ({
    name,
    kind: 'login',
    hash: '',
    person: name,
    delegations,
  }))
  return [...ofPeople, ...validKeys(accounts, now)].flatMap((key) =>
    (key.delegations ?? []).map((one) => ({
      ...one,
      name: `${key.person ?? key.name}/${one.purpose}`,
      key,
    })),
  )
}

/**
 * Ends the delegation with this purpose, and adds the next one, if there is one.
 * @param next - its `holder` is one of the people or keys of `accounts`
 */
export function withDelegation(
  accounts: Accounts,
  purpose: string,
  next?: { readonly id: string; readonly holder: Person | Key },
): Accounts {
  const changed = <Holder extends Person | Key>(holder: Holder): Holder => {
    const all = (holder.delegations ?? []).filter((one) => one.purpose !== purpose)
    if (holder === next?.holder) all.push({ id: next.id, purpose })
    return { ...holder, delegations: all.length > 0 ? all : undefined }
  }
  return { ...accounts, people: accounts.people.map(changed), keys: accounts.keys.map(changed) }
}
