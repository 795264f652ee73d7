import type { EventWords } from '@mycelium/component'
import { commandEvents } from '@mycelium/component/core'

/** What the network's history says of bridges. */
export const HISTORY: NonNullable<EventWords['history']> = {
  ...commandEvents('bridge', {
    'bridge.invite': 'given a new token',
    'bridge.accept': 'accepted',
    'bridge.set': 'changed',
    'bridge.remove': 'removed',
  }),
  'bridge.export': ({ bridge = '', target = '' }) => ({
    type: 'bridge.export',
    subject: bridge,
    message: `${target} was exported over the bridge ${bridge}.`,
  }),
  'bridge.unexport': ({ bridge = '', name = '' }) => ({
    type: 'bridge.unexport',
    subject: bridge,
    message: `The export ${name} of the bridge ${bridge} was withdrawn.`,
  }),
}
