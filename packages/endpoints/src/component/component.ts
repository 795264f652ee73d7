import { type Component, defineComponent, EXIT_NOT_READY } from '@mycelium/component'
import { addEndpoint } from './cli.ts'
import { ENDPOINTS_COMMANDS } from './commands.ts'
import { ENDPOINTS_SETTINGS } from './settings.ts'

/** Services of a machine for other members, and local addresses for theirs, in a node. */
export const endpointsComponent: Component = defineComponent({
  name: 'endpoints',
  needs: ['links', 'state'],
  isWantedAtStart: ({ services }) => services.length > 0,
  settings: ENDPOINTS_SETTINGS,
  commands: ENDPOINTS_COMMANDS,
  cli: addEndpoint,
  words: {
    exitCodes: {
      ERR_ENDPOINTS_LISTEN: EXIT_NOT_READY,
    },
  },
  load: async () => {
    const { createEndpoints } = await import('./running.ts')
    // A daemon gives no id twice, however often this starts.
    let count = 0
    const nextId = (): string => `${++count}`
    return (context, { services }) => createEndpoints(context, { services, nextId })
  },
})
