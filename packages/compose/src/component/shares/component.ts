import { type Component, defineComponent } from '@mycelium/component'
import { addShare } from './cli.ts'
import { SHARE_COMMANDS, SHARES_PREFIX } from './commands.ts'

/** Keeps the list of the NFS and SMB shares that projects can mount, and their credentials. */
export const sharesComponent: Component = defineComponent({
  name: 'shares',
  needs: ['state'],
  records: SHARES_PREFIX,
  commands: SHARE_COMMANDS,
  cli: addShare,
  load: async () => (await import('./running.ts')).createShares,
})
