import { isDrained } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { beginDrain, mayReboot } from '../../core/drain-steps.ts'
import type { Context } from './context.ts'
import type { MachineRequest, MachineResponse } from './peer-rpc.ts'
import { checkReboot, requestReboot } from './systemd.ts'

/** Executes a request that the rule has allowed. */
export async function answer(
  context: Context,
  from: NodeId,
  asked: MachineRequest,
  options: AbortOptions,
): Promise<MachineResponse> {
  const { membership, workload, store, audit, bootId, runId } = context
  const { node } = membership
  if (asked.type === 'shutdown') {
    const wish = { node: from, purpose: asked.type, isForGood: false, before: asked.runId }
    await store.change((now) => beginDrain(now, { ...wish, accepted: [] }) ?? now, options)
    return {}
  }
  const machine = { bootId, runId, isClosed: isDrained(workload?.drainOf?.(node)) }
  if (asked.type === 'check-reboot') await checkReboot()
  else if (asked.type === 'reboot') {
    if (!mayReboot(await store.read(options), node, bootId)) return { machine }
    audit.append({ event: 'machine:reboot', node: from })
    await requestReboot(context.paths, bootId)
  } else {
    const departure = { ...asked.departure, node, scope: 'machine' } as const
    if (asked.type === 'inspect')
      return { machine, duties: await workload?.beforeLeaving?.(departure, options) }
    if (asked.type === 'resume') return { waits: await workload?.resume?.(departure, options) }
    await workload?.drain?.(departure, options)
  }
  return { machine }
}
