import type { RunningComponent } from '@mycelium/component'
import type { ENDPOINTS_COMMANDS } from './commands.ts'
import {
  EndpointManager,
  type EndpointManagerInit,
  type EndpointManagerDeps,
} from './endpoint-manager.ts'
import { endpointHandlers } from './handlers.ts'

/** Creates the component that offers this node's services and opens endpoints for others. */
export function createEndpoints(
  context: EndpointManagerDeps,
  init: EndpointManagerInit,
): RunningComponent<typeof ENDPOINTS_COMMANDS> {
  const manager = new EndpointManager(context, init)
  return {
    start: () => manager.start(),
    handlers: endpointHandlers(manager),
    provides: { innerServices: manager.innerServices },
    isBusy: () => manager.isBusy(),
    offers: () => manager.offers(),
    [Symbol.asyncDispose]: () => manager[Symbol.asyncDispose](),
  }
}
