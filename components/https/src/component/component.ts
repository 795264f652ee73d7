import { ACCESS_SERVICE } from '@mycelium/access/component'
import { type Component, defineComponent, EXIT_USAGE, STATE_SERVICE } from '@mycelium/component'
import { HTTPS_PREFIX, PROJECTS_SERVICE } from '@mycelium/compose/component'
import { addHttps } from './cli.ts'
import { HTTPS_COMMANDS } from './commands.ts'

/** The component that keeps the network's domain, and issues and renews certificates. */
export const httpsComponent: Component = defineComponent({
  name: 'https',
  needs: [STATE_SERVICE, PROJECTS_SERVICE, ACCESS_SERVICE],
  records: HTTPS_PREFIX,
  commands: HTTPS_COMMANDS,
  cli: addHttps,
  words: { exitCodes: { ERR_HTTPS_ACME: EXIT_USAGE } },
  loadSecret: async () => (await import('./secret.ts')).DOMAIN_SECRET,
  load: async () => (await import('./running.ts')).createHttps,
})
