/** The changes that logins from a browser make to people and keys. */
import { BROWSERS_OF_PERSON_MAX } from '../constants.ts'
import type { Accounts, Key, Person } from './accounts.ts'

const prefixOf = (person: string): string => `${person}/browser.`

export const isBrowserOf = (person: string, { name }: Key): boolean =>
  name.startsWith(prefixOf(person))

export const isBrowser = (key: Key): boolean => isBrowserOf(key.person ?? '', key)

/** Returns the keys with a new browser of a person. Beyond the limit, it replaces the oldest. */
export function withBrowser(
  keys: readonly Key[],
  browser: { readonly person: string; readonly hash: string; readonly expiresAtMs: number },
): Key[] {
  const { person, hash } = browser
  const oldest = keys.filter((key) => isBrowserOf(person, key)).slice(0, 1 - BROWSERS_OF_PERSON_MAX)
  const name = prefixOf(person) + hash.slice(0, 8)
  return [...keys.filter((key) => !oldest.includes(key)), { ...browser, name, kind: 'login' }]
}

/** Returns the people after adding or replacing one. */
export function withPerson({ people }: Accounts, person: Person): Person[] {
  const index = people.findIndex(({ name }) => name === person.name)
  return index < 0 ? [...people, person] : people.with(index, person)
}
