/** Turns the state of a VM's volume into parts of the VM's status. */
import { advise, type Advised, prefixed } from '@mycelium/interface/errors'
import type { VolumeView } from '@mycelium/storage/component'
import type { VmDefinition } from '../definition.ts'
import type { VmState } from '../leases/vm-view.ts'

export type DiskView = Pick<
  VolumeView,
  'sizeBytes' | 'state' | 'message' | 'remedy' | 'copies' | 'usedOn' | 'isOpening' | 'cephNodes'
>

/**
 * Returns how many in-sync replicas can be lost. The last one never counts, even on a machine that
 * does not run the VM.
 */
function spareCopies(disk: DiskView | undefined): number {
  const inSync = disk?.copies.filter(({ state, isReached }) => state === 'in-sync' && isReached)
  return Math.max(0, (inSync?.length ?? 0) - 1)
}

/** Returns the standbys that could boot from the volume if the VM's machine failed. */
export function standbysWithDisk<Node extends string>(
  standbys: readonly Node[],
  disk: DiskView | undefined,
): Node[] {
  const able = disk?.cephNodes
  if (able === undefined) return standbys.slice(0, spareCopies(disk))
  return isUsable(disk) ? standbys.filter((node) => able.includes(node)) : []
}

export function isUsable(disk: DiskView | undefined): boolean {
  return disk?.state === 'healthy' || disk?.state === 'degraded'
}

/** Returns true if no replica in sync is reachable, and no guest has the volume open. */
export function isVolumeOutOfReach(disk: DiskView | undefined): boolean {
  return disk?.state === 'unavailable' && (disk.usedOn === undefined || disk.isOpening === true)
}

/** Returns a status message about the volume, or undefined if the general message applies. */
export function diskMessage(
  {
    name,
    volume,
    conversion,
    hosts = [],
  }: Pick<VmDefinition, 'name' | 'volume' | 'conversion'> & Partial<Pick<VmDefinition, 'hosts'>>,
  state: VmState,
  disk: DiskView | undefined,
): string | Advised | undefined {
  if (conversion) return `its data is being copied for --survive ${conversion.to}`
  if (volume === undefined) return undefined
  if (volume.stage === 'removed') return advise('half deleted', `mycelium vm delete ${name}`)
  if (volume.stage === 'planned') {
    return `its disk is not written yet; if that was interrupted: mycelium vm start ${name}`
  }
  if (state === 'stopped') return undefined
  if (disk && !isUsable(disk)) return prefixed('its disk: ', disk)
  const unable = hosts.find((node) => disk?.cephNodes?.includes(node) === false)
  if (unable) return `its host ${unable} is unreachable or cannot use Ceph: see mycelium ceph show`
  if (state === 'running' && disk?.usedOn === undefined)
    return 'waits for its daemon to serve its disk'
  return state === 'lost' ? 'no node runs it: it boots when one of its hosts can' : undefined
}
