import type { PodNetwork } from '@mycelium/cni'
import { pause } from '@mycelium/interface/system'
import { TASK_API, type TaskCaller } from '@mycelium/tasks/component'
import { addressOf } from '../../core/roster.ts'
import type { NodeRoleDeps } from '../node-role.ts'

/** Serves the tasks' API to this machine's pods until `signal` aborts. */
export async function servePodTasks(
  { context, machine, retries }: NodeRoleDeps,
  network: PodNetwork,
  signal: AbortSignal,
): Promise<void> {
  const callerAt = (client: string): TaskCaller | undefined => {
    const { namespace } = network.podAt(client) ?? {}
    return namespace ? { kind: 'pods', name: namespace } : undefined
  }
  const host = addressOf(machine)
  const serve = () => context.serveTaskApi({ host, callerAt })
  await using listener = await retries.retry("the tasks' API", signal, serve)
  const { address, port } = TASK_API
  await network.redirect([{ address, port, localAddress: host, localPort: listener.port }])
  await pause(Infinity, signal)
  await network.redirect([])
}
