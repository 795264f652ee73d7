/** Implements the commands that issue a token. */
import type { CommandAction } from '@mycelium/component/cli'
import { runCommand } from './commands.ts'

interface Options {
  readonly grant: string[]
  readonly ttl?: number
}

/** Only the token goes to standard output, so that it can be redirected to a file. */
function issuing(command: 'person.add' | 'person.invite' | 'key.create'): CommandAction<Options> {
  return async ({ grant: grants, ttl: ttlSeconds }, context, [name = '']) => {
    const issued = await runCommand(command, { name, grants, ttlSeconds }, context)
    const what =
      command === 'key.create'
        ? `The key ${issued.name} is shown only now`
        : `This invitation for ${issued.name} works once, within a day`
    if (context.isForPeople) context.note(`${what}. To use it: mycelium login`)
    context.result(`mycelium.${command}/1`, issued, () => [issued.token])
  }
}

export const add = issuing('person.add')
export const invite = issuing('person.invite')
export const create = issuing('key.create')
