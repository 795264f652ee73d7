import {
  type CommandSpecs,
  type Handlers,
  type NodeContext,
  requireFullNode,
  type StateService,
} from '@mycelium/component'

/**
 * Returns handlers that refuse on other nodes, and that explain the lack of a majority.
 * @param what - what they manage, for the refusal
 */
export function onFullNode<Specs extends CommandSpecs>(
  context: NodeContext & StateService,
  handlers: Handlers<Specs>,
  what = 'access',
): Handlers<Specs> {
  const guarded = Object.entries<(input: never, options: never) => unknown>(handlers).map(
    ([name, handler]) => [
      name,
      (input: never, options: never) => {
        requireFullNode(context, `manage ${what}`)
        return context.askState(async () => await handler(input, options))
      },
    ],
  )
  // SAFETY: each handler keeps its name, its input and its result.
  return Object.fromEntries(guarded) as Handlers<Specs>
}
