import type { Clock, MessageTransport, NodeId, UnixMs } from '@mycelium/interface'
import { DISTRUST_MS, REPLICAS_PER_NODE_MAX } from './constants.ts'
import type { NodePolicy } from './host-deps.ts'

/** Creates the policy of a network whose nodes are all alike. */
export function createDefaultPolicy(transport: MessageTransport, clock: Clock): NodePolicy {
  const outvotedAt = new Map<NodeId, UnixMs>()
  const isDistrusted = (node: NodeId): boolean =>
    clock.unixMs() - (outvotedAt.get(node) ?? -Infinity) < DISTRUST_MS
  return {
    candidates: () =>
      [transport.self, ...transport.peers()].map((node) => ({
        node,
        replicasMax: REPLICAS_PER_NODE_MAX,
        memoryBytesMax: Infinity,
        isLastResort: isDistrusted(node),
      })),
    expectsCandidates: () => false,
    isManager: () => transport.peers().every((peer) => transport.self < peer),
    mayControl: () => true,
    absenceOf: () => undefined,
    report: (_, { node, atMs }) => void outvotedAt.set(node, atMs),
    isDistrusted,
  }
}
