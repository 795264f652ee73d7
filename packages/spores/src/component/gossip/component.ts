import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { GOSSIP_SERVICE } from './service.ts'
import { GOSSIP_SETTINGS } from './settings.ts'

/** How many records of one sender were dropped since the daemon started, by reason. */
const droppedRecords = z.object({
  sender: z.string(),
  tampered: z.int(),
  foreign: z.int(),
  ahead: z.int(),
})
type DroppedRecords = z.infer<typeof droppedRecords>

function describeDropped({ sender, tampered, foreign, ahead }: DroppedRecords): string {
  const counts = [
    [tampered, 'tampered'],
    [foreign, 'of another network'],
    [ahead, 'dated too far ahead'],
  ] as const
  const reasons = counts.filter(([count]) => count > 0).map((count) => count.join(' '))
  return `dropped records from ${sender}: ${reasons.join(', ')}`
}

/** The component that tells where the members are and who is unreachable, without a majority. */
export const gossipComponent: Component = defineComponent({
  name: GOSSIP_SERVICE,
  starts: 'always',
  settings: { shape: GOSSIP_SETTINGS, sharing: 'network' },
  status: {
    fields: { droppedRecords: z.array(droppedRecords).optional() },
    lines: (status: { readonly droppedRecords?: readonly DroppedRecords[] }) =>
      (status.droppedRecords ?? []).map((one) => ['gossip', describeDropped(one)]),
  },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createGossip,
})
