import type { Metric } from '@mycelium/component'
import type { VolumeView } from '../commands.ts'

export const countInSync = ({ copies }: Pick<VolumeView, 'copies'>): number =>
  copies.filter(({ state, isReached }) => state === 'in-sync' && isReached).length

export function volumeMetrics(views: readonly VolumeView[], nativeRequests = 0): Metric[] {
  const gauge = (
    name: string,
    help: string,
    of: (view: VolumeView) => number,
    those = views,
  ): Metric => ({
    name: `mycelium_volume_${name}`,
    type: 'gauge',
    help,
    values: those.map((view) => ({ value: of(view), labels: { volume: view.name } })),
  })
  const embedded = views.filter(({ engine }) => engine !== 'ceph')
  return [
    gauge('size_bytes', 'Size of a volume.', (view) => view.sizeBytes),
    gauge('copies_wanted', 'Desired number of replicas.', (view) => view.copiesWanted, embedded),
    gauge(
      'copies_in_sync',
      'Replicas that are in sync and reachable from this node.',
      countInSync,
      embedded,
    ),
    gauge('waiting', '1 while writes on this node are blocked.', (view) =>
      Number(
        view.engine === 'ceph'
          ? ['waiting', 'unavailable'].includes(view.state)
          : view.waitsFor !== undefined,
      ),
    ),
    gauge(
      'lost_bytes',
      'Bytes that the last scrub could not repair.',
      (view) => view.scrub?.lostBytes ?? 0,
    ),
    {
      name: 'mycelium_volume_native_requests',
      type: 'counter',
      help: 'NBD requests that the native data path has served on this node.',
      values: [{ value: nativeRequests }],
    },
  ]
}
