import { type Component, defineComponent, STATE_SERVICE } from '@mycelium/component'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { GUEST_GRANTS_PREFIX, TASKS_SERVICE } from '@mycelium/tasks/component'
import { VMS_SERVICE } from '@mycelium/vms'
import { addNetwork } from './cli.ts'
import { NETWORK_COMMANDS } from './commands.ts'
import { NETWORKS_SERVICE } from './service.ts'

/** Gives guests their `.internal` names and private networks. It runs while there is a VM. */
export const networksComponent: Component = defineComponent({
  name: NETWORKS_SERVICE,
  needs: [STATE_SERVICE, VMS_SERVICE],
  records: VMS_PREFIX,
  commands: NETWORK_COMMANDS,
  cli: addNetwork,
  loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_NETWORKS,
  load: async () => (await import('./running.ts')).createNetworks,
})

/** Lets guests submit tasks at an internal name. It runs while a guest has a grant. */
export const guestTasksComponent: Component = defineComponent({
  name: 'guest-tasks',
  needs: [VMS_SERVICE, TASKS_SERVICE],
  records: GUEST_GRANTS_PREFIX,
  load: async () => (await import('./guest-tasks.ts')).createGuestTasks,
})
