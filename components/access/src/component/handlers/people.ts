import { ConflictError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { INVITATION_SECONDS } from '../../constants.ts'
import type { Accounts, Person } from '../../core/accounts.ts'
import type { HandlersOf } from '../commands.ts'
import { personIn } from '../find-person.ts'
import { checkScopes, issue, type IssueDeps } from './issue.ts'
import { revoke } from './revoke.ts'

/** Returns the handlers of the `person` commands. */
export function personHandlers(deps: IssueDeps): HandlersOf<'person'> {
  const { store } = deps
  /** A new invitation replaces the person's former one. */
  const invite = (
    person: string,
    peopleOf: (now: Accounts) => readonly Person[],
    options: AbortOptions,
  ) => {
    const invitation = { name: `${person}/login.invited`, kind: 'invitation', person } as const
    return issue(
      deps,
      {
        name: person,
        ttlSeconds: INVITATION_SECONDS,
        add: (now, key) => ({
          people: peopleOf(now),
          keys: [
            ...now.keys.filter(({ name }) => name !== invitation.name),
            { ...invitation, ...key },
          ],
        }),
      },
      options,
    )
  }
  return {
    'person.add': async ({ name, grants }, options) => {
      await checkScopes(deps, grants, options)
      const added = ({ people }: Accounts): Person[] => {
        if (people.every((one) => one.name !== name)) return [...people, { name, grants }]
        throw new ConflictError(`${name} exists already`, {
          remedy: `mycelium person invite ${name}`,
        })
      }
      return await invite(name, added, options)
    },
    'person.invite': ({ name }, options) => invite(name, (now) => peopleWith(now, name), options),
    'person.set': async ({ name, grants }, options) => {
      await checkScopes(deps, grants, options)
      const changed = (one: Person): Person => (one.name === name ? { ...one, grants } : one)
      await store.change((now) => ({ people: peopleWith(now, name).map(changed) }), options)
      return {}
    },
    'person.remove': async ({ name }, options) => {
      const without = (now: Accounts): Accounts => ({
        people: peopleWith(now, name).filter((one) => one.name !== name),
        keys: now.keys.filter(({ person }) => person !== name),
      })
      return await revoke(deps, without, options)
    },
    'person.list': async (_, options) => {
      const { people } = await store.read(options)
      return { people: people.map(({ name, grants }) => ({ name, grants: [...grants] })) }
    },
  }
}

/** Returns all people. @throws {UsageError} if none has this name */
function peopleWith(accounts: Accounts, name: string): readonly Person[] {
  personIn(accounts, name)
  return accounts.people
}
