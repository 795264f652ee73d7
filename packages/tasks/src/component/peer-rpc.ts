import { PeerChannel, type PeerDeclaration } from '@mycelium/component/peers'
import { BLOBS_PREFIX } from '../constants.ts'

export const BLOB_CHANNELS = new PeerChannel({
  name: BLOBS_PREFIX,
  summary: 'read a module, an input or an output of a task by its hash',
  callers: 'members',
  channelsMax: 256,
})

/** The protocols of tasks. The library serves all but the first. */
export const PEERS: readonly PeerDeclaration[] = [
  BLOB_CHANNELS,
  {
    carrier: 'channel',
    spec: { name: 'tasks/', summary: 'run tasks, if the node offers threads', callers: 'members' },
  },
  {
    carrier: 'transport',
    spec: {
      name: 'task-results',
      summary: 'take part in the verification of results',
      callers: 'members',
    },
  },
]
