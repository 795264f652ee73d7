/** Implements the commands of cli.ts that are not plain. */
import { listRenewals, replaceCa, showCa } from './cli-ca.ts'
import { list, login, logout, remove, use } from './cli-contexts.ts'
import { type Action, type Named, runCommand } from './client.ts'

interface Options extends Named {
  readonly grant: string[]
  readonly ttl?: number
}

/** Only the token goes to standard output, so that it can be redirected to a file. */
function issuing(command: 'person.add' | 'person.invite' | 'key.create'): Action<Options> {
  return async (options, context) => {
    const { name, grant: grants, ttl: ttlSeconds } = options
    const issued = await runCommand(command, { name, grants, ttlSeconds }, options, context)
    const what =
      command === 'key.create'
        ? `The key ${issued.name} is shown only now`
        : `This invitation for ${issued.name} works once, within a day`
    if (context.isForPeople) context.note(`${what}. To use it: mycelium login`)
    return [issued, [issued.token]]
  }
}

/** The actions, by the name of their result's schema. */
export const ACTIONS = {
  'access.login': login,
  'access.logout': logout,
  'context.list': list,
  'context.use': use,
  'context.remove': remove,
  'person.add': issuing('person.add'),
  'person.invite': issuing('person.invite'),
  'key.create': issuing('key.create'),
  'ca.show': showCa,
  'ca.replace': replaceCa,
  'ca.renewals': listRenewals,
} as const
