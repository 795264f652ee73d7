import {
  type ActorOptions,
  type ConfigOf,
  type Handlers,
  isFullNode,
  NEEDS_FULL_NODE,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { Commands } from './commands.ts'
import type { Context } from './context.ts'
import { keyHandlers, loginHandlers } from './handlers/keys.ts'
import { namespaceHandlers } from './handlers/namespaces.ts'
import { personHandlers } from './handlers/people.ts'
import { Reconciler } from './reconciler.ts'
import type { ACCESS_SHAPE } from './settings.ts'
import { AccessStore } from './store.ts'

/** Creates the running component, with its command handlers and its listener. */
export function createAccess(
  node: NodeContext & PrimaryState,
  { accessPort }: ConfigOf<typeof ACCESS_SHAPE>,
): RunningComponent<Commands> {
  const context = { ...node, store: new AccessStore(node) }
  const reconciler = new Reconciler(context, accessPort)
  const deps = { ...context, reconciler }
  return {
    handlers: onFullNode(context, {
      ...personHandlers(deps),
      ...keyHandlers(deps),
      ...loginHandlers(deps),
      ...namespaceHandlers(deps),
    }),
    start: () => reconciler.start(),
    offers: () => reconciler.offers,
    faults: () => reconciler.faults,
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}

/** Returns handlers that refuse on other nodes, and that explain the lack of a majority. */
function onFullNode(context: Context, handlers: Handlers<Commands>): Handlers<Commands> {
  const guarded = Object.entries(handlers).map(([name, handler]) => [
    name,
    (input: never, options: ActorOptions) => {
      if (isFullNode(context)) return context.askState(async () => await handler(input, options))
      throw new NotReadyError('only full nodes manage access', { fix: NEEDS_FULL_NODE })
    },
  ])
  // SAFETY: each handler keeps its name, its input and its result.
  return Object.fromEntries(guarded) as Handlers<Commands>
}
