import { existsSync } from 'node:fs'
import { ACCESS_SERVICE } from '@mycelium/access/component'
import type { BridgeRecovery } from '@mycelium/backup/component'
import {
  type Component,
  defineComponent,
  EXIT_NOT_READY,
  EXIT_USAGE,
  LINKS_SERVICE,
  REMOTE_COMMANDS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { VMS_SERVICE } from '@mycelium/vms'
import { recoveryPathOf } from './backups/recovery-file.ts'
import { addBridge } from './cli.ts'
import { BRIDGE_COMMANDS } from './commands.ts'
import { BRIDGES_KEY } from './constants.ts'
import { HISTORY } from './words.ts'

/** The component that shares chosen services with independent networks. */
export const bridgesComponent: Component = defineComponent({
  name: 'bridges',
  needs: [
    LINKS_SERVICE,
    STATE_SERVICE,
    VMS_SERVICE,
    NETWORK_ADDRESS_SERVICE,
    ACCESS_SERVICE,
    REMOTE_COMMANDS_SERVICE,
  ],
  records: BRIDGES_KEY,
  isWantedAtStart: (_, paths) => existsSync(recoveryPathOf(paths)),
  commands: BRIDGE_COMMANDS,
  cli: addBridge,
  words: {
    history: HISTORY,
    exitCodes: {
      ERR_BRIDGE_TOKEN: EXIT_USAGE,
      ERR_BRIDGE_UNREACHABLE: EXIT_NOT_READY,
      ERR_BRIDGE_DOWN: EXIT_NOT_READY,
    },
  },
  loadSecret: async () => (await import('./secret.ts')).BRIDGE_KEY,
  loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_BRIDGES,
  loadPeers: async () => {
    const { STORE_REQUESTS, STORE_STREAMS } = await import('./backups/peer-rpc.ts')
    return [(await import('./peer-rpc.ts')).HOLDER_CHANNELS, STORE_REQUESTS, STORE_STREAMS]
  },
  load: async () => (await import('./running.ts')).createBridges,
})

/** Joins a bridge for `recover`. Give it to `backupComponentsWith`. */
export const joinBridge: BridgeRecovery = async (...given) =>
  await (await import('./backups/recover.ts')).joinBridge(...given)
