import type { ComponentStatus } from '@mycelium/component'
import type { Metric } from '@mycelium/component/core'
import type { Gossip } from '../../discovery/gossip.ts'

export function statusOf({ dropped }: Gossip): ComponentStatus {
  const droppedRecords = [...dropped].map(([sender, counts]) => ({ sender, ...counts }))
  return { fields: droppedRecords.length > 0 ? { droppedRecords } : {} }
}

export function metricsOf(gossip: Gossip): readonly Metric[] {
  const states = gossip.entries.map(({ node }) => gossip.stateOf(node))
  const counts = [...gossip.dropped.values()]
  return [
    {
      name: 'mycelium_gossip_nodes',
      type: 'gauge',
      help: 'Nodes that the gossip knows, including this one.',
      values: (['alive', 'away', 'offline'] as const).map((state) => ({
        value: states.filter((one) => one === state).length,
        labels: { state },
      })),
    },
    {
      name: 'mycelium_gossip_dropped_records',
      type: 'counter',
      help: 'Records that the gossip has dropped.',
      values: (['tampered', 'foreign', 'ahead'] as const).map((reason) => ({
        value: counts.reduce((sum, one) => sum + one[reason], 0),
        labels: { reason },
      })),
    },
  ]
}
