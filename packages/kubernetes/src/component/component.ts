import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, defineComponent } from '@mycelium/component'
import { addKubernetes } from './cli.ts'
import { ENABLED_FILE, KUBERNETES_COMMANDS } from './commands.ts'

/** Runs Kubernetes on this machine. It starts with the daemon if Kubernetes is enabled here. */
export const kubernetesComponent: Component = defineComponent({
  name: 'kubernetes',
  needs: ['links', 'state', 'etcd', 'cni', 'csi'],
  isWantedAtStart: (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', 'kubernetes', ENABLED_FILE)),
  commands: KUBERNETES_COMMANDS,
  cli: addKubernetes,
  load: async () => (await import('./running.ts')).createKubernetes,
})
