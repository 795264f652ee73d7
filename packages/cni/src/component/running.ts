import type { Links, NodeContext, RunningComponent } from '@mycelium/component'
import type { PodNetwork } from '../pod-network-types.ts'
import type { CniOfNode } from './cni-of-node.ts'

export function createCni(context: NodeContext & Links): RunningComponent<Record<never, never>> {
  const { folder, fabric } = context
  let running: PodNetwork | undefined
  const cni: CniOfNode['cni'] = {
    async open(init) {
      const { KernelPodNetwork } = await import('../pod-network.ts')
      const network = new KernelPodNetwork(context, { ...init, folder, self: fabric.nodeId })
      await network.start()
      return (running = network)
    },
  }
  return {
    handlers: {},
    provides: { cni } satisfies CniOfNode,
    [Symbol.asyncDispose]: async () => await running?.stop(),
  }
}
