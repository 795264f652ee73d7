import type { NodeContext, RunningComponent, StateService } from '@mycelium/component'
import { ProjectStore } from '../store.ts'
import type { ShareCommands } from './commands.ts'
import { add, list, remove, type SharesContext } from './handlers.ts'
import { ShareStore } from './store.ts'

/** Creates the running component. */
export function createShares(deps: NodeContext & StateService): RunningComponent<ShareCommands> {
  const shares = new ShareStore(deps)
  const context: SharesContext = { ...deps, shares, projects: new ProjectStore(deps) }
  return {
    handlers: {
      'share.list': (_, options) => deps.askState(() => list(context, options)),
      'share.add': (input, options) => deps.askState(() => add(context, input, options)),
      'share.remove': (input, options) => deps.askState(() => remove(context, input, options)),
    },
  }
}
