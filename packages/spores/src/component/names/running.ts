import {
  isReachable,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
  UsageError,
} from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { PrimaryState } from '../running.ts'
import { CachedNames } from './cached-names.ts'
import type { NAME_COMMANDS } from './commands.ts'
import { NAMES_TRANSPORT, serveClaims } from './peer-rpc.ts'
import { NameReconciler } from './reconciler.ts'
import { NameStore } from './store.ts'

/** How long a new node, or a change of a name, waits for this node to see the name. */
const NAMED_MS_MAX = 2_000

export async function createNames(
  context: NodeContext & PrimaryState,
  { nodeName: configuredName }: { readonly nodeName: string },
): Promise<RunningComponent<typeof NAME_COMMANDS>> {
  const { membership, folder, network } = context
  const isRevoked = (node: string): boolean =>
    membership.state?.isNodeRevoked(publicKeyOf(node as NodeId)) === true
  const store = new NameStore({ ...context, isRevoked })
  const cache = new CachedNames({ folder, network })
  await cache.open()
  const transport = context.transport('names', NAMES_TRANSPORT)
  const parts = { store, cache, transport, isRevoked, configuredName }
  const reconciler = new NameReconciler({
    ...context,
    ...parts,
    isReachable: (node) => isReachable(context, node),
  })
  const checkAuthority = (): void => {
    if (membership.status().network?.isAuthority === true) return
    throw new NotReadyError('only an authority can name a node', { fix: 'run this on a full node' })
  }
  const stopServing = serveClaims(transport, async (node, wanted, options) => {
    checkAuthority()
    await store.claim(node, wanted, options)
  })
  return {
    start: () => reconciler.start(),
    naming: {
      names: () => reconciler.names,
      untilNamed: () => reconciler.until((names) => names.has(membership.node), NAMED_MS_MAX),
    },
    handlers: {
      'node.set': async ({ node, name }, options) => {
        checkAuthority()
        const isKnown = reconciler.names.has(node) || context.members().some((m) => m.node === node)
        if (!isKnown || isRevoked(node)) {
          throw new UsageError(`${node} is not a known member: see mycelium nodes`)
        }
        const formerName = await context.askState(() => store.rename(node, name, options))
        await reconciler.until((names) => names.get(node) === name, NAMED_MS_MAX)
        return { node, name, ...(formerName !== undefined && { formerName }) }
      },
    },
    [Symbol.asyncDispose]: async () => {
      stopServing()
      await reconciler[Symbol.asyncDispose]()
    },
  }
}
