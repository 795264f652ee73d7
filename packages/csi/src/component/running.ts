import { type NodeContext, type RunningComponent, socketIn } from '@mycelium/component'
import type { CsiOfNode } from './csi-of-node.ts'

export function createCsi(context: NodeContext): RunningComponent<Record<never, never>> {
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
      return new TaskProvisioner({ ...context, api, volumes: storeOf(context) })
    },
  }
  return { handlers: {}, provides: { csi } satisfies CsiOfNode }
}
