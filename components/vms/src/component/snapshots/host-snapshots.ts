/** Asks the hosts of a VM about their copies of its disk. */
import { NotReadyError, withRemedy } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import * as z from 'zod'
import type { VmDefinition } from '../definition.ts'
import { askCopy, type CopyRpcDeps } from './peer-rpc.ts'
import type { CopyRequest } from '../../host-protocol/snapshot-requests.ts'

/** How long a host may take to list its snapshots, while a host process starts or ends. */
const LIST_MS_MAX = 10_000
/** How long a host may take to end its host process, once the guest has stopped. */
const STOPPING_MS_MAX = 30_000

/** Returns the ids of the snapshots on each host that answers. */
export async function snapshotsByHost(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<Map<NodeId, readonly string[]>> {
  const asking = vm.hosts.map(async (node) => {
    const ids = await within(LIST_MS_MAX, signal, (until) =>
      askCopy(deps, { vm, node }, { type: 'list' }, { signal: until, patienceMs: LIST_MS_MAX }),
    ).catch(() => undefined)
    return ids === undefined ? [] : [[node, z.array(z.string()).parse(ids)] as const]
  })
  const found = (await Promise.all(asking)).flat()
  signal.throwIfAborted()
  return new Map(found)
}

export const holdersOf = (byHost: ReadonlyMap<NodeId, readonly string[]>, id: string): NodeId[] =>
  [...byHost].flatMap(([node, ids]) => (ids.includes(id) ? node : []))

/** The responses of the hosts that succeeded, and a description of each failure. */
export interface Outcomes {
  readonly values: ReadonlyMap<NodeId, unknown>
  readonly failures: readonly string[]
}

/** Sends a request to these hosts of a stopped VM at once. */
export async function askStopped(
  deps: CopyRpcDeps,
  { vm, nodes }: { readonly vm: VmDefinition; readonly nodes: readonly NodeId[] },
  request: CopyRequest,
  signal: AbortSignal,
): Promise<Outcomes> {
  const options = { signal, patienceMs: STOPPING_MS_MAX }
  const settled = await Promise.allSettled(
    nodes.map((node) => askCopy(deps, { vm, node }, request, options)),
  )
  signal.throwIfAborted()
  const [values, failures] = [new Map<NodeId, unknown>(), new Array<string>()]
  for (const [at, node] of nodes.entries()) {
    const outcome = settled[at]
    if (outcome?.status === 'fulfilled') values.set(node, outcome.value)
    else failures.push(`on ${node}: ${withRemedy(outcome?.reason)}`)
  }
  return { values, failures }
}

/** Returns the hosts of a stopped VM whose copy is complete. Rejects if none of them answers. */
export async function completeHostsOf(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<NodeId[]> {
  const { values, failures } = await askStopped(
    deps,
    { vm, nodes: vm.hosts },
    { type: 'is-complete' },
    signal,
  )
  const complete = vm.hosts.filter((node) => values.get(node) === true)
  if (complete.length > 0) return complete
  const problem = `no reachable host has a complete copy of the disk of ${vm.name}`
  throw new NotReadyError([problem, ...failures].join('; '))
}
