import type { Providing } from '@mycelium/component'
import type { ENDPOINTS_COMMANDS } from './commands.ts'
import {
  EndpointManager,
  type EndpointManagerDeps,
  type EndpointManagerInit,
  type WithEndpoints,
} from './endpoint-manager.ts'
import { endpointHandlers } from './handlers.ts'

/** Creates the component that offers this node's services and opens endpoints for others. */
export function createEndpoints(
  context: EndpointManagerDeps,
  init: EndpointManagerInit,
): Providing<typeof ENDPOINTS_COMMANDS, WithEndpoints> {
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
