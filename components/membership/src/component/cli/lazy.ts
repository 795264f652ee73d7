import type { Act, CommandContext } from '@mycelium/component/cli'
import type { Command } from 'commander'
import type * as Actions from './actions.ts'

/** Returns a callback for Commander that imports its action only when the command runs. */
export function lazy(act: Act, name: keyof typeof Actions): ReturnType<Act> {
  return async (...given) => {
    // SAFETY: Commander gives arguments, then options, then the command.
    const { args } = given.at(-1) as Command
    await act(async (options: never, context: CommandContext) => {
      const actions = await import('./actions.ts')
      return await actions[name](options, context, args)
    })(...given)
  }
}
