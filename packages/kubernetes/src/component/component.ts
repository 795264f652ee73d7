import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, defineComponent } from '@mycelium/component'
import { addKubernetes } from './cli.ts'
import { ENABLED_FILE, KUBERNETES_COMMANDS } from './commands.ts'

/** Kubernetes on this machine. It runs where it was enabled. */
export const kubernetesComponent: Component = defineComponent({
  name: 'kubernetes',
  needs: ['links', 'state', 'etcd', 'cni', 'csi'],
  isWantedAtStart: (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', 'kubernetes', ENABLED_FILE)),
  commands: KUBERNETES_COMMANDS,
  cli: addKubernetes,
  load: async () => (await import('./running.ts')).createKubernetes,
})
