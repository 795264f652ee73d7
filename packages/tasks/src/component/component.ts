import {
  codeOf,
  type Component,
  defineComponent,
  EXIT_NOT_READY,
  EXIT_USAGE,
  LINKS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import type { WasiHostLoader } from '../by-hash/wasi-host.ts'
import { addTask } from './cli.ts'
import { TASKS_COMMANDS } from './commands.ts'
import { TASKS_SERVICE } from './service.ts'
import { TASKS_SETTINGS } from './settings.ts'

const UNPLACED_FIX =
  'compare --requires with taskCapabilities of the nodes that offer CPU time, or try later'

/**
 * Returns the component that runs tasks for other members and sends tasks to them.
 * @param loadHost - without it, the node refuses WASI programs as a worker
 */
export function tasksComponentWith(loadHost?: WasiHostLoader): Component {
  return defineComponent({
    name: TASKS_SERVICE,
    needs: [LINKS_SERVICE, STATE_SERVICE],
    isWantedAtStart: ({ taskThreads }) => taskThreads > 0,
    settings: TASKS_SETTINGS,
    commands: TASKS_COMMANDS,
    cli: addTask,
    words: {
      exitCodes: {
        ERR_TASKS_MODULE: EXIT_USAGE,
        ERR_TASKS_LIMIT: EXIT_USAGE,
        ERR_TASKS_UNPLACED: EXIT_NOT_READY,
      },
      remedyOf: (error) => (codeOf(error) === 'ERR_TASKS_UNPLACED' ? UNPLACED_FIX : undefined),
    },
    loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_GRANTS,
    loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
    load: async () => (await import('./running.ts')).tasksWith(loadHost),
  })
}

/** The component of tasks, without a WASI host. */
export const tasksComponent: Component = /* @__PURE__ */ tasksComponentWith()
