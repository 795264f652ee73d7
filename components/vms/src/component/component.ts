/** Declares the VM components. Their implementations are loaded lazily. */
import {
  type Component,
  defineComponent,
  PROGRAM_SERVICE,
  STALLS_SERVICE,
} from '@mycelium/component'
import { CONNECT_COMMANDS, edge, lan, lanDevices, networkAddress } from '@mycelium/lan'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { VOLUMES_SERVICE } from '@mycelium/storage/component'
import { addHostRole } from './cli/host-role.ts'
import { addImage } from './cli/image.ts'
import { addVm } from './cli/vm.ts'
import { VM_COMMANDS } from './commands.ts'
import { costMetrics, vmMetrics } from '../core/describe/vm-figures.ts'
import { COST_COMMANDS } from './costs/commands.ts'
import { hasTraces } from './folders.ts'
import { IMAGE_COMMANDS } from './images/commands.ts'
import { SCREEN_COMMANDS } from './screen/commands.ts'
import { HOSTING_SERVICE, IMAGES_SERVICE, VMS_SERVICE } from './service.ts'
import { VMS_SETTINGS } from './settings.ts'
import { VMS_WORDS } from './words.ts'

/**
 * Serves the leases of VM hosts. It always runs, because any node may become the leader, and hosts
 * then have only seconds to renew their leases there.
 */
const leases = defineComponent({
  name: 'vm-leases',
  needs: [NODE_LINKS_SERVICE, PRIMARY_SERVICE],
  starts: 'always',
  loadPeers: async () => [(await import('./leases/host-channels.ts')).HOST_CHANNELS],
  load: async () => (await import('./leases/host-channels.ts')).createHostLeases,
})

/** Advertises whether this machine can run guests. */
const hosting = defineComponent({
  name: HOSTING_SERVICE,
  needs: [PROGRAM_SERVICE],
  isWantedAtStart: ({ vms }) => vms,
  settings: VMS_SETTINGS,
  loadPeers: async () => [(await import('./load/peer-rpc.ts')).LOADS],
  load: async () => (await import('./offer/hosting.ts')).createHosting,
})

const images = defineComponent({
  name: IMAGES_SERVICE,
  needs: [NODE_LINKS_SERVICE, HOSTING_SERVICE],
  commands: IMAGE_COMMANDS,
  cli: addImage,
  loadPeers: async () => [(await import('./images/image-manager.ts')).IMAGE_TRANSFERS],
  load: async () => (await import('./images/running.ts')).createImages,
})

/** Manages VMs. It runs on every node of a network that has a VM. */
const vms = defineComponent({
  name: VMS_SERVICE,
  needs: [
    NODE_LINKS_SERVICE,
    PRIMARY_SERVICE,
    HOSTING_SERVICE,
    IMAGES_SERVICE,
    VOLUMES_SERVICE,
    PROGRAM_SERVICE,
    STALLS_SERVICE,
  ],
  records: VMS_PREFIX,
  isWantedAtStart: async ({ gateway }, paths) => gateway !== '' || (await hasTraces(paths)),
  settings: VMS_SETTINGS,
  commands: { ...VM_COMMANDS, ...CONNECT_COMMANDS, ...COST_COMMANDS, ...SCREEN_COMMANDS },
  cli: (program, act) => {
    for (const add of [addVm, addHostRole]) add(program, act)
  },
  idleMetrics: [...vmMetrics([]), ...costMetrics([])],
  words: VMS_WORDS,
  dev: async (init) => await (await import('./dev.ts')).prepareDev(init),
  loadSecret: async () => (await import('./secret.ts')).USER_DATA,
  loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_VMS,
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createVms,
})

/**
 * The components that give a node virtual machines. List them after `links`, `state` and `volumes`.
 */
export const vmComponents: readonly Component[] = [
  leases,
  hosting,
  images,
  vms,
  lan,
  lanDevices,
  networkAddress,
  edge,
]
