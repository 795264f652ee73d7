import { type Component, defineComponent, STATE_SERVICE } from '@mycelium/component'
import { addShare } from './cli.ts'
import { SHARE_COMMANDS, SHARES_PREFIX } from './commands.ts'

/** Keeps the list of the NFS and SMB shares that projects can mount, and their credentials. */
export const sharesComponent: Component = defineComponent({
  name: 'shares',
  needs: [STATE_SERVICE],
  commands: SHARE_COMMANDS,
  cli: addShare,
  secretRecords: [SHARES_PREFIX],
  loadSecret: async () => (await import('./secret.ts')).SHARE_PASSWORD,
  load: async () => (await import('./running.ts')).createShares,
})
