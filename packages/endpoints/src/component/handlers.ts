import { type Handlers, UsageError } from '@mycelium/component'
import type { ENDPOINTS_COMMANDS } from './commands.ts'
import { describeEndpoints } from './describe.ts'
import type { EndpointManager } from './endpoint-manager.ts'
import { parseTarget } from './service-target.ts'

/** Returns the handlers of the commands that open, list and close endpoints. */
export function endpointHandlers(manager: EndpointManager): Handlers<typeof ENDPOINTS_COMMANDS> {
  return {
    'endpoint.open': async (input, options) => {
      const listen = parseTarget(input.listen)
      if (listen === undefined) {
        throw new UsageError(`--listen ${input.listen}: must be HOST:PORT or unix:/PATH`)
      }
      const { service, protocol, strategy } = input
      const timeoutMs = input.timeoutSeconds * 1_000
      const policy =
        input.policy === 'immediate' ? { type: input.policy } : { type: input.policy, timeoutMs }
      return await manager.open({ service, listen, protocol, strategy, policy }, options)
    },
    'endpoint.list': () =>
      describeEndpoints(manager.endpoints, (service, node) => manager.isFailing(service, node)),
    'endpoint.close': async ({ id }) => {
      await manager.close(id)
      return {}
    },
  }
}
