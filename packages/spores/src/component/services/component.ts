import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { GOSSIP_SERVICE } from '../gossip/service.ts'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { addService } from './cli.ts'
import { SERVICE_COMMANDS } from './commands.ts'
import { SERVICES_SETTINGS } from './settings.ts'

const fields = {
  /** This node's service instances, if it has any. */
  services: z.lazy(() => z.object({ instances: z.int(), failing: z.int() })).optional(),
  /** How many forged or malformed records of the registry were dropped, if any. */
  droppedRegistryRecords: z.int().optional(),
  /** How many times `service find` has dropped an invalid seed file, if ever. */
  droppedServiceSeeds: z.int().optional(),
}

/** The component that registers, probes and finds the instances of services. */
export const servicesComponent: Component = defineComponent({
  name: 'services',
  needs: [GOSSIP_SERVICE, PRIMARY_SERVICE],
  starts: 'always',
  settings: SERVICES_SETTINGS,
  commands: SERVICE_COMMANDS,
  cli: addService,
  status: {
    fields,
    lines: (status: z.output<z.ZodObject<typeof fields>>) => {
      const { services, droppedRegistryRecords: count, droppedServiceSeeds: files } = status
      const lines: [string, string][] = []
      if (services)
        lines.push(['services', `${services.instances} here, ${services.failing} failing`])
      if (count) lines.push(['registry', `dropped records: ${count} tampered; the log names them`])
      if (files) lines.push(['seeds', `files that service find dropped as invalid: ${files}`])
      return lines
    },
  },
  load: async () => (await import('./running.ts')).createServices,
})
