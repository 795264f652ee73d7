import { type Component, defineComponent } from '@mycelium/component'
import { addHostRole } from './cli/host-role.ts'
import { addImage } from './cli/image.ts'
import { addVm } from './cli/vm.ts'
import { VM_COMMANDS } from './commands.ts'
import { VMS_PREFIX } from '../constants.ts'
import { vmMetrics } from '../core/vm-figures.ts'
import { hasTraces } from './folders.ts'
import { house } from './lan/component.ts'
import { IMAGE_COMMANDS } from './images/commands.ts'
import { VMS_SETTINGS } from './settings.ts'
import { VMS_WORDS } from './words.ts'

/** Any node may come to lead. Hosts then have seconds to renew their leases there. */
const leases = defineComponent({
  name: 'vm-leases',
  needs: ['links', 'state'],
  starts: 'always',
  load: async () => (await import('./host-channels.ts')).createHostLeases,
})

/** Tells the network whether this machine can run guests. */
const hosting = defineComponent({
  name: 'hosting',
  isWantedAtStart: ({ vms }) => vms,
  settings: VMS_SETTINGS,
  load: async () => (await import('./hosting.ts')).createHosting,
})

const images = defineComponent({
  name: 'images',
  needs: ['links', 'hosting'],
  commands: IMAGE_COMMANDS,
  cli: addImage,
  load: async () => (await import('./images/running.ts')).createImages,
})

/** Runs on every node of a network that has a VM. */
const vms = defineComponent({
  name: 'vms',
  needs: ['links', 'state', 'hosting', 'images', 'volumes'],
  records: VMS_PREFIX,
  isWantedAtStart: async ({ gateway }, paths) => gateway !== '' || (await hasTraces(paths)),
  settings: VMS_SETTINGS,
  commands: VM_COMMANDS,
  cli: (program, act) => {
    for (const add of [addVm, addHostRole]) add(program, act)
  },
  idleMetrics: vmMetrics([]),
  words: VMS_WORDS,
  dev: async (init) => await (await import('./dev.ts')).prepareDev(init),
  load: async () => (await import('./running.ts')).createVms,
})

/** Virtual machines of the network, in a node. They need `links`, `state` and `volumes` first. */
export const vmComponents: readonly Component[] = [leases, hosting, images, vms, house]
