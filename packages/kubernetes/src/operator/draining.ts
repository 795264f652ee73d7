import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { NODE_LABEL } from '../constants.ts'
import { isToEvict, podsOn } from '../core/eviction.ts'
import type { BoundPod } from '../core/fence.ts'
import { pathOf, type Resource } from '../core/objects.ts'
import { followLogged, type OperatorDeps } from './reconciler.ts'

const POLL_INTERVAL_MS = 1_000
/** The annotation that tells our cordon from an administrator's, which stays. */
const CORDONED = 'mycelium.network/drained'

interface Node extends Resource {
  readonly spec?: { readonly unschedulable?: boolean }
}

export interface DrainingDeps extends OperatorDeps {
  /** True if this member is out of service. */
  readonly isDrained: (node: string) => boolean
}

/**
 * Cordons the Nodes of drained machines and evicts their pods, and uncordons those that have
 * resumed, until `signal` aborts. Never rejects.
 */
export async function drainMachines(deps: DrainingDeps, signal: AbortSignal): Promise<void> {
  const nodes = followLogged<Node>(deps, `/api/v1/nodes?labelSelector=${NODE_LABEL}`, signal)
  const note = (error: unknown): void =>
    deps.logger.log('debug', 'draining a Node failed and will be retried', {
      error: messageOf(error),
    })
  for (await nodes.whole; !signal.aborted; await pause(POLL_INTERVAL_MS, signal)) {
    await Promise.all(
      [...nodes.items.values()].map((one) => reconcile(deps, one, signal).catch(note)),
    )
  }
}

async function reconcile(
  { client, isDrained }: DrainingDeps,
  { metadata, spec }: Node,
  signal: AbortSignal,
): Promise<void> {
  const { name, labels, annotations, resourceVersion } = metadata
  const cordon = (isOn: boolean): Promise<unknown> => {
    const patch = {
      metadata: { resourceVersion, annotations: { [CORDONED]: isOn ? 'true' : null } },
      spec: { unschedulable: isOn || null },
    }
    return client.patch(pathOf({ apiVersion: 'v1', kind: 'Node', metadata }), patch, { signal })
  }
  if (!isDrained(labels?.[NODE_LABEL] ?? '')) {
    if (annotations?.[CORDONED] !== undefined) await cordon(false)
    return
  }
  if (spec?.unschedulable !== true) await cordon(true)
  const { items } = await client.request<{ items: BoundPod[] }>('GET', podsOn(name), { signal })
  const staying = items.filter((pod) => isToEvict(pod) && !pod.metadata.deletionTimestamp)
  // Unlike a deletion, an eviction is refused while it would break a disruption budget.
  const evictions = staying.map(({ metadata: { name, namespace, uid } }) => {
    const metadata = { name, namespace }
    const deleteOptions = { preconditions: { uid } }
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata, deleteOptions }
    const path = `${pathOf({ apiVersion: 'v1', kind: 'Pod', metadata })}/eviction`
    return client.request('POST', path, { signal, body })
  })
  await Promise.allSettled(evictions)
  await Promise.all(evictions)
}
