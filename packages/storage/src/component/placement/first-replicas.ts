import type { NodeId } from '@mycelium/interface'
import { chooseFit } from '../../core/placement/placement.ts'
import type { KnownNode } from '../../core/placement/plan-volume.ts'
import { StoragePlacementError } from '../../errors.ts'
import { findCandidates } from './candidates.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { renderSize } from '../sizes.ts'
import { isOnCeph } from '../definitions/volume-id.ts'

/** Chooses the nodes for the replicas of a new volume. A volume on Ceph needs none. */
export async function placeFirstReplicas(
  deps: VolumeDeps,
  volume: VolumeDefinition,
  { sizeBytes, needed }: { readonly sizeBytes: number; readonly needed: number },
  signal: AbortSignal,
): Promise<NodeId[]> {
  if (isOnCeph(volume.id)) return []
  const { members } = deps
  const { dataClass, rules } = volume
  const wish = { ...members.wishOf(volume), sizeBytes }
  const checkRules = (nodes: KnownNode[]): KnownNode[] => members.checkRules(volume, nodes)
  const candidates = await findCandidates({ ...deps, checkRules }, wish, signal)
  const nodes = chooseFit(wish, candidates, members.trust)
  if (nodes.length >= needed) return nodes
  const meeting = candidates.filter(({ unmet }) => unmet === undefined)
  const roomy = meeting.filter(({ freeBytes }) => freeBytes >= sizeBytes)
  throw new StoragePlacementError(
    `nodes needed: ${needed}, reachable: ${candidates.length}, ` +
      (rules?.require ? `meeting --require: ${meeting.length}, ` : '') +
      `with ${renderSize(sizeBytes)} free: ${roomy.length}, ` +
      `and eligible for ${dataClass} data: ${nodes.length}` +
      (dataClass === 'critical' || dataClass === 'sensitive' ? ', one in each trust domain' : ''),
  )
}
