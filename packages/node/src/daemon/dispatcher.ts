import type { NodeCommands } from '@mycelium/component'
import type { Dispatcher } from '@mycelium/component/host'
import { BUILT_IN, NODE } from '../composition.ts'
import { type Executor, NODE_HANDLERS } from './handlers.ts'

/** Returns the commands of the node itself and of its components, for `execute`. */
export function createDispatcher(executor: Executor): Dispatcher {
  const { parts, history, tracer } = executor
  return {
    audit: parts.refusals.allowed,
    refusals: parts.refusals,
    command: (name) => executor.composition().command(name),
    // Only the rules of built-in commands have been reviewed.
    ruleOf: (name) => BUILT_IN.commands.get(name)?.spec.access,
    // SAFETY: the handler and the input belong to the same command name.
    call: async (owner, command, options) =>
      await (owner === NODE
        ? NODE_HANDLERS[command.name as keyof NodeCommands](executor, command.input as never)
        : executor.call(owner, command, options)),
    history,
    tracer,
    names: executor.names?.bind(executor),
  }
}
