import type { Links, NodeContext, Providing } from '@mycelium/component'
import type { PodNetwork, RuntimeInit } from '../pod-network-types.ts'
import type { CniOfNode } from './cni-of-node.ts'
import { FINDINGS } from './findings.ts'

/** Creates the running component, which loads the pod network on demand. */
export function createCni(
  context: NodeContext & Links,
): Providing<Record<never, never>, CniOfNode> {
  const { folder, fabric } = context
  let running: PodNetwork | undefined
  const create = async (init: RuntimeInit): Promise<PodNetwork> => {
    const { KernelPodNetwork } = await import('../pod-network.ts')
    return new KernelPodNetwork(context, { ...init, folder, self: fabric.nodeId })
  }
  const cni: CniOfNode['cni'] = {
    async open(init) {
      const network = await create(init)
      await network.start()
      return (running = network)
    },
    async remove(init) {
      const { hasState } = await import('../saved-state.ts')
      // Skip a machine that never started the network: it may lack the tools for the removal.
      if (hasState(folder)) await (await create(init)).remove()
    },
  }
  return {
    handlers: {},
    provides: { cni },
    findings: () => {
      const { fault } = running?.status() ?? {}
      if (fault === undefined) return []
      return [FINDINGS[fault.name === 'pods-firewall' ? fault.name : 'pods-udp-flows'](fault)]
    },
    [Symbol.asyncDispose]: async () => await running?.stop(),
  }
}
