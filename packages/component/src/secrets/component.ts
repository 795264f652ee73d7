import { type Component, defineComponent } from '../contract/component.ts'
import { STATE_SERVICE } from '../contract/service-key.ts'
import { DECLARED_SECRETS_SERVICE } from '../keys/node-services.ts'
import { addSecrets } from './cli.ts'
import { SECRET_COMMANDS } from './commands.ts'

/** Seals the secrets of all components for new full nodes, and reports what revoked nodes know. */
export const secretsComponent: Component = defineComponent({
  name: 'shared-secrets',
  needs: [STATE_SERVICE, DECLARED_SECRETS_SERVICE],
  starts: 'always',
  commands: SECRET_COMMANDS,
  cli: addSecrets,
  load: async () => (await import('./running.ts')).createSecrets,
})
