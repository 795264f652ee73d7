/** Says what a drained machine takes away from its cluster. The operator evicts the pods. */
import type { Duty } from '@mycelium/component'
import { controllerOf, isToEvict } from '../core/eviction.ts'
import type { BoundPod } from '../core/fence.ts'
import { keyOf } from '../core/objects.ts'
import type { Machine } from '../core/roster.ts'

/** The most pods that a message names. */
const NAMED_MAX = 3

/** What runs on a machine. */
export interface Occupancy {
  /** Undefined while no API server answers. */
  readonly pods: readonly BoundPod[] | undefined
  /** The volumes that its pods have mounted. */
  readonly volumes: readonly string[]
}

export function clusterDuties(
  node: string,
  machines: readonly Pick<Machine, 'node' | 'role'>[],
  { pods, volumes }: Occupancy,
): Duty[] {
  const all = machines.map((one) => one.node)
  const servers = machines.filter(({ role }) => role === 'server').map((one) => one.node)
  const own = (message: string, candidates: readonly string[] = [], waitsFor = ''): Duty => {
    return { holders: [node], needed: 1, candidates, waitsFor, loss: { name: 'pods', message } }
  }
  const going = pods?.filter(isToEvict) ?? []
  const bare = going.filter((pod) => controllerOf(pod) === undefined)
  const evicted = `the eviction of ${named(going)}, which a disruption budget may hold back`
  const fix = 'mycelium kubernetes enable on another full node'
  const noApi = { name: 'kubernetes', message: 'Kubernetes has no API server', fix }
  return [
    ...(pods ? [] : [own('its pods stop, and no API server answers that could move them')]),
    ...(going.length > 0 ? [own(`no machine runs ${named(going)}`, all, evicted)] : []),
    ...(bare.length > 0 ? [own(`no controller replaces ${named(bare)}`)] : []),
    ...(servers.includes(node) ? [{ ...own(''), holders: servers, loss: noApi }] : []),
    // These mounts end with the eviction, so the volumes need not ask the user about them.
    ...volumes.map((name) => ({ ...own('', all), needed: 0, id: `mount/${name}` })),
  ]
}

function named(pods: readonly BoundPod[]): string {
  const names = pods.slice(0, NAMED_MAX).map(({ metadata }) => keyOf(metadata))
  const more = pods.length > NAMED_MAX ? ` and ${pods.length - NAMED_MAX} more` : ''
  return `the ${pods.length === 1 ? 'pod' : 'pods'} ${names.join(', ')}${more}`
}
