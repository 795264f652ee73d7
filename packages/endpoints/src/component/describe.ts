import type { NodeId } from '@mycelium/interface'
import type { InstanceView } from '../core/instance-table.ts'
import type { CommandResult } from './commands.ts'
import type { Opened } from './endpoint-manager.ts'
import { formatTarget } from './service-target.ts'

/** Describes the open endpoints and the health of their instances. */
export function describeEndpoints(
  opened: ReadonlyMap<string, Opened>,
  isFailing: (service: string, node: NodeId) => boolean,
): CommandResult<'endpoint.list'> {
  const endpoints = [...opened].map(([id, { endpoint, init }]) => {
    const { connectionCount, waitingCount, instances } = endpoint.stats()
    return {
      id,
      service: init.service,
      address: formatTarget(endpoint.address ?? init.listen),
      protocol: init.protocol ?? 'tcp',
      connections: connectionCount,
      waiting: waitingCount,
      instances: instances.map((instance) => {
        const { node, activeCount: streams } = instance
        const why = isFailing(init.service, node) ? 'its health probe fails' : problemOf(instance)
        return { node, isHealthy: why === undefined, ...(why !== undefined && { why }), streams }
      }),
    }
  })
  return { endpoints }
}

/** Returns why an instance is unhealthy, or `undefined` if it is healthy. */
function problemOf({ isHealthy, isSuspended, failure }: InstanceView): string | undefined {
  if (isSuspended) return 'there is no link to it now'
  return isHealthy ? undefined : (failure ?? 'its node is not connected')
}
