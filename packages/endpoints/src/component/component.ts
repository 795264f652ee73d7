import { type Component, defineComponent, EXIT_NOT_READY } from '@mycelium/component'
import { addEndpoint } from './cli.ts'
import { ENDPOINTS_COMMANDS } from './commands.ts'
import { ENDPOINTS_SETTINGS } from './settings.ts'

/** The component that offers local services to members, and opens local addresses for theirs. */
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
    // The counter is outside the component, so that IDs stay unique when it restarts.
    let count = 0
    const nextId = (): string => `${++count}`
    return (context, { services }) => createEndpoints(context, { services, nextId })
  },
})
