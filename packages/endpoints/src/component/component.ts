import {
  type Component,
  defineComponent,
  EXIT_NOT_READY,
  LINKS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { addEndpoint } from './cli.ts'
import { ENDPOINTS_COMMANDS } from './commands.ts'
import { ENDPOINTS_SERVICE } from './service.ts'
import { ENDPOINTS_SETTINGS } from './settings.ts'

/** The component that offers local services to members, and opens local addresses for theirs. */
export const endpointsComponent: Component = defineComponent({
  name: ENDPOINTS_SERVICE,
  needs: [LINKS_SERVICE, STATE_SERVICE],
  isWantedAtStart: ({ services }) => services.length > 0,
  settings: ENDPOINTS_SETTINGS,
  commands: ENDPOINTS_COMMANDS,
  cli: addEndpoint,
  words: {
    exitCodes: {
      ERR_ENDPOINTS_LISTEN: EXIT_NOT_READY,
    },
  },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => {
    const { createEndpoints } = await import('./running.ts')
    // The counter is outside the component, so that IDs stay unique when it restarts.
    let count = 0
    const nextId = (): string => `${++count}`
    return (context, { services }) => createEndpoints(context, { services, nextId })
  },
})
