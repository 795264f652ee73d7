import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Component,
  defineComponent,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_USAGE,
  STATE_SERVICE,
} from '@mycelium/component'
import { commandEvents } from '@mycelium/component/core'
import { ENDPOINTS_SERVICE } from '@mycelium/endpoints/component'
import { PROCESSES_PREFIX } from '../constants.ts'
import { addProcess } from './cli.ts'
import { PROCESS_COMMANDS } from './commands.ts'
import { PROCESSES_SETTINGS } from './settings.ts'

/** The component that runs WASI programs on three nodes in lock-step. */
export const processesComponent: Component = defineComponent({
  name: 'processes',
  needs: [STATE_SERVICE, ENDPOINTS_SERVICE],
  records: PROCESSES_PREFIX,
  // The last process may have been killed while this node was off, and its files must still go.
  isWantedAtStart: async (_, { dataFolder }) =>
    (await readdir(join(dataFolder, 'components', 'processes')).catch(() => [])).length > 0,
  settings: PROCESSES_SETTINGS,
  commands: PROCESS_COMMANDS,
  cli: addProcess,
  words: {
    exitCodes: {
      ERR_PROCESS_MODULE: EXIT_USAGE,
      ERR_PROCESS_NOT_FOUND: EXIT_USAGE,
      ERR_PROCESS_CONFLICT: EXIT_CONFLICT,
      ERR_PROCESS_TOOL: EXIT_NOT_READY,
      ERR_PROCESS_UNAVAILABLE: EXIT_NOT_READY,
    },
    history: {
      ...commandEvents('process', { 'process.run': 'started', 'process.kill': 'killed' }),
      'a replica was replaced': ({ process = '', from, to, generation }) => ({
        type: 'process.replaced',
        subject: process,
        message: `A replica of the process ${process} moved from ${from} to ${to}.`,
        occurrence: `${generation} ${to}`,
      }),
    },
  },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createProcesses,
})
