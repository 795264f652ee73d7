/** Binds the commands that need code of their own to their actions. */
import type { Command } from 'commander'
import { EXIT_OK } from '../constants.ts'
import type { Paths } from '../machine/paths.ts'
import type { Act, CommandContext } from './context.ts'
import { type NodeOptions, pathsOf } from './node-options.ts'

/** The context of a command that runs. A `Client` takes it as its last argument. */
export interface ActionContext extends CommandContext {
  /** The paths of the node that the options select. Reading them throws as `pathsOf` does. */
  readonly paths: Paths
}

/** Runs a command with its options and arguments. Without an exit code, it has succeeded. */
export type CommandAction<Options = object> = (
  options: NodeOptions & Options,
  context: ActionContext,
  args: readonly string[],
  command: Command,
) => Promise<number | void>

/** Returns the callback for Commander's `action` that runs this action. */
export function commandAction<Options>(act: Act, action: CommandAction<Options>): ReturnType<Act> {
  return (...given) => {
    // SAFETY: Commander gives the arguments, then the options, then the command.
    const command = given.at(-1) as Command
    return act(async (options: NodeOptions & Options, shared) => {
      const context = {
        ...shared,
        get paths() {
          return pathsOf(options)
        },
      }
      return (await action(options, context, command.args, command)) ?? EXIT_OK
    })(...given)
  }
}

/**
 * The names of a module's actions.
 * @inline
 */
type ActionName<Module> = {
  [Name in keyof Module]: Module[Name] extends CommandAction<never> ? Name : never
}[keyof Module]

/** Returns a {@link commandAction} for each name. The module is imported only when one runs. */
export function lazyActions<Module>(
  act: Act,
  load: () => Promise<Module>,
): (name: ActionName<Module>) => ReturnType<Act> {
  // SAFETY: each command declares the options that its action reads.
  return (name) =>
    commandAction(act, async (...given) => ((await load())[name] as CommandAction)(...given))
}
