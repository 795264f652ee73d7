import { type NodeContext, type Providing, socketIn } from '@mycelium/component'
import type { VolumesOfNode } from '@mycelium/storage/component'
import type { CsiOfNode } from './csi-of-node.ts'

export function createCsi(
  context: NodeContext & VolumesOfNode,
): Providing<Record<never, never>, CsiOfNode> {
  const { folder, paths } = context
  const csi: CsiOfNode['csi'] = {
    async serve(init) {
      const { KubeletPlugin } = await import('../node-plugin.ts')
      const command = [process.execPath, ...process.execArgv, process.argv[1] ?? '']
      // Passing the default data directory explicitly would change the socket path.
      const dataFolder = paths.socket === socketIn(paths.dataFolder) ? paths.dataFolder : undefined
      const plugin = new KubeletPlugin({ ...init, folder, command, dataFolder })
      await plugin.start()
      return plugin
    },
    async provision(api) {
      const { TaskProvisioner } = await import('../provisioner.ts')
      const { storeOf } = await import('./store-of-node.ts')
      const { snapshotsOf } = await import('./snapshots-of-node.ts')
      const stores = { volumes: storeOf(context), snapshots: snapshotsOf(context) }
      return new TaskProvisioner({ ...context, ...stores, api })
    },
  }
  return { handlers: {}, provides: { csi } }
}
