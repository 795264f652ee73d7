import { NotReadyError } from '@mycelium/component'
import { createServiceClient } from '@mycelium/endpoints'
import type { NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import type { Context } from '../context.ts'
import { type Target, tcpTarget } from './target.ts'

/** How long an instance has to answer while there is another. Its node may just have failed. */
const ATTEMPT_MS_MAX = 2_000

/** Returns a target for a service of the nodes. It prefers this node's instance. */
export function serviceTarget(context: Context, service: string): Target {
  const { clock, directory, membership } = context
  const client = createServiceClient(context, { service })
  /** The nodes whose last attempt has failed. They are tried last. */
  const failed = new Set<NodeId>()
  const rankOf = (node: NodeId): number => (failed.has(node) ? 2 : node === membership.node ? 0 : 1)
  const target = tcpTarget(clock, async (signal) => {
    const nodes = directory
      .offersOf(service)
      .flatMap(({ node, isReached, health }) => (isReached && health !== 'failing' ? node : []))
      .sort((one, other) => rankOf(one) - rankOf(other))
    let failure: unknown = new NotReadyError(`no reachable node has a healthy ${service}`)
    for (const node of nodes) {
      const connect = (limit: AbortSignal) => client.connect(node, { signal: limit })
      try {
        const stream = await (node === nodes.at(-1)
          ? connect(signal)
          : withTimeout({ clock, ms: ATTEMPT_MS_MAX, signal }, connect))
        failed.delete(node)
        return stream
      } catch (error) {
        failed.add(node)
        signal.throwIfAborted()
        failure = error
      }
    }
    throw failure
  })
  return { ...target, [Symbol.asyncDispose]: () => client[Symbol.asyncDispose]() }
}
