import { type Component, defineComponent } from '@mycelium/component'
import { adviceOf } from './advice.ts'
import { addKv } from './cli/kv.ts'
import { addMembers } from './cli/members.ts'
import { primaryStatus, STATE_COMMANDS, type StateStatus } from './commands.ts'
import { MACHINE_WATCH_SERVICE, PRIMARY_SERVICE } from './service.ts'
import { STATE_SETTINGS } from './settings.ts'
import { STATE_WORDS } from './words.ts'

/** The component that provides the shared state, fencing leases and the service directory. */
export const stateComponent: Component = defineComponent({
  name: PRIMARY_SERVICE,
  // Links provide the probes. Their port must answer for as long as this node may lead.
  needs: [MACHINE_WATCH_SERVICE],
  starts: 'always',
  settings: { shape: STATE_SETTINGS, sharing: 'network' },
  commands: STATE_COMMANDS,
  cli: (program, act) => {
    addKv(program, act)
    addMembers(program, act)
  },
  status: {
    fields: { primary: primaryStatus },
    lines: ({ primary }: StateStatus) => [
      ['state', `${primary.message}${primary.isLeader ? '; this node is the leader' : ''}`],
    ],
    advice: ({ primary, places = [] }: StateStatus & { readonly places?: readonly unknown[] }) =>
      adviceOf(primary, places.length > 0),
  },
  words: STATE_WORDS,
  dev: () =>
    Promise.resolve({ steps: [['mycelium kv put greeting hello', 'a key of the shared state']] }),
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createState,
  loadOffline: async () => (await import('./offline.ts')).OFFLINE_STATE,
})
