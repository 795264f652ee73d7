import {
  type Component,
  defineComponent,
  LINKS_SERVICE,
  PROGRAM_SERVICE,
  RELEASES_SERVICE,
} from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { MACHINES_SERVICE } from '../machines/service.ts'
import { addUpgrade } from './cli.ts'
import { UPGRADE_COMMANDS, type UpgradeSummary, upgradeSummary } from './commands.ts'
import { UPGRADE_KEY } from './constants.ts'

/** The component that spreads a release, and brings the machines to it one at a time. */
export const upgradesComponent: Component = defineComponent({
  name: 'upgrades',
  needs: [PRIMARY_SERVICE, LINKS_SERVICE, MACHINES_SERVICE, RELEASES_SERVICE, PROGRAM_SERVICE],
  records: UPGRADE_KEY,
  commands: UPGRADE_COMMANDS,
  cli: addUpgrade,
  status: {
    fields: { upgrade: upgradeSummary.optional() },
    lines: ({ upgrade }: { readonly upgrade?: UpgradeSummary }) => {
      if (upgrade === undefined) return []
      // A warning gives the cause.
      return [['upgrade', upgrade.fix === undefined ? upgrade.message : upgrade.state]]
    },
  },
  loadPeers: async () => [(await import('../archive-exchange.ts')).archiveChannelsOf('release')],
  load: async () => (await import('./running.ts')).createUpgrades,
})
