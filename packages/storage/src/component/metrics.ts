import type { Metric } from '@mycelium/component'
import type { VolumeView } from './commands.ts'

export const countInSync = ({ copies }: Pick<VolumeView, 'copies'>): number =>
  copies.filter(({ state, isReached }) => state === 'in-sync' && isReached).length

export function volumeMetrics(views: readonly VolumeView[], nativeRequests = 0): Metric[] {
  const gauge = (name: string, help: string, of: (view: VolumeView) => number): Metric => ({
    name: `mycelium_volume_${name}`,
    type: 'gauge',
    help,
    values: views.map((view) => ({ value: of(view), labels: { volume: view.name } })),
  })
  return [
    gauge('size_bytes', 'Size of a volume.', (view) => view.sizeBytes),
    gauge('copies_wanted', 'Copies that it is to have.', (view) => view.copiesWanted),
    gauge('copies_in_sync', 'Copies that are in sync, and reached from here.', countInSync),
    gauge('waiting', '1: writes of this node wait.', (view) => Number(view.waitsFor !== undefined)),
    gauge(
      'lost_bytes',
      'What its last scrub could not mend.',
      (view) => view.scrub?.lostBytes ?? 0,
    ),
    {
      name: 'mycelium_volume_native_requests',
      type: 'counter',
      help: 'Requests of users on this node that the native data path has answered.',
      values: [{ value: nativeRequests }],
    },
  ]
}
