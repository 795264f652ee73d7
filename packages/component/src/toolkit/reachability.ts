import type { NodeId } from '@mycelium/interface'
import type { NodeContext } from '../contract/node-context.ts'

/**
 * Returns true if the node is this one, is connected, or is alive and gets a link on demand. In a
 * daemon it takes constant time, whereas `fabric.peers` lists the whole network.
 */
export function isReachable(
  { fabric, mesh }: Pick<NodeContext, 'fabric' | 'mesh'>,
  node: NodeId,
): boolean {
  if (node === fabric.nodeId) return true
  return mesh?.isReachable?.(node) ?? fabric.peers.some(({ peer }) => peer === node)
}
