import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CNI_SERVICE } from '@mycelium/cni/component'
import { type Component, defineComponent, LINKS_SERVICE, STATE_SERVICE } from '@mycelium/component'
import { CSI_SERVICE } from '@mycelium/csi/component'
import { ETCD_SERVICE } from '@mycelium/etcd/component'
import { TASKS_SERVICE } from '@mycelium/tasks/component'
import { addKubernetes } from './cli.ts'
import { ENABLED_FILE, KUBERNETES_COMMANDS } from './commands.ts'

/** Runs Kubernetes on this machine. It starts with the daemon if Kubernetes is enabled here. */
export const kubernetesComponent: Component = defineComponent({
  name: 'kubernetes',
  needs: [LINKS_SERVICE, STATE_SERVICE, ETCD_SERVICE, CNI_SERVICE, CSI_SERVICE, TASKS_SERVICE],
  isWantedAtStart: (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', 'kubernetes', ENABLED_FILE)),
  commands: KUBERNETES_COMMANDS,
  cli: addKubernetes,
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  secretRecords: ['config/kubernetes'],
  loadSecret: async () => {
    const { CLUSTER_SECRET, AGENT_SECRET } = await import('./secret.ts')
    return [CLUSTER_SECRET, AGENT_SECRET]
  },
  load: async () => (await import('./running.ts')).createKubernetes,
})
