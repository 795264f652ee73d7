import type { ConfigOf, RunningComponent } from '@mycelium/component'
import type { PAGE_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { pageHandlers, SERVICE } from './handlers.ts'
import { Reconciler } from './reconciler.ts'
import type { PAGE_SHAPE } from './settings.ts'
import { createStore } from './store.ts'

export function createPage(
  context: Context,
  { pagePort }: ConfigOf<typeof PAGE_SHAPE>,
): RunningComponent<typeof PAGE_COMMANDS> {
  const store = createStore(context)
  const reconciler = new Reconciler(context, store, pagePort)
  return {
    handlers: pageHandlers({ ...context, store, reconciler }),
    start: () => reconciler.start(),
    offers: () => {
      const { urls } = reconciler
      return urls.length > 0 ? [{ service: SERVICE, details: { urls } }] : []
    },
    findings: () => reconciler.faults,
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}
