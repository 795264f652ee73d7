import { type NodeContext, NotReadyError, type RunningComponent } from '@mycelium/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import type { PrimaryState } from '@mycelium/spores/component'
import { ProjectStore } from '../store.ts'
import type { ShareCommands } from './commands.ts'
import { add, list, remove, type SharesContext } from './handlers.ts'
import { reconcilePasswords } from './reconciler.ts'
import { ShareStore } from './store.ts'

/** Creates the running component, with its command handlers and its reconciler. */
export function createShares(deps: NodeContext & PrimaryState): RunningComponent<ShareCommands> {
  const shares = new ShareStore(deps)
  const context: SharesContext = { ...deps, shares, projects: new ProjectStore(deps) }
  const stopped = new AbortController()
  const ends = new AsyncDisposableStack()
  return {
    start: () => {
      ends.use(shares.follow())
      const reconciling = reconcilePasswords(context, stopped.signal)
      ends.defer(() => reconciling)
    },
    handlers: {
      'share.list': (_, options) => deps.askState(() => list(context, options)),
      'share.add': (input, options) => deps.askState(() => add(context, input, options)),
      'share.remove': (input, options) => deps.askState(() => remove(context, input, options)),
    },
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}
