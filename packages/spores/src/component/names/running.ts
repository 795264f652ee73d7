import { isReachable, type NodeContext, type RunningComponent } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { PrimaryState } from '../running.ts'
import { CachedNames } from './cached-names.ts'
import type { NAME_COMMANDS } from './commands.ts'
import { checkAuthority, handlersOf, NAMED_MS_MAX } from './handlers.ts'
import { NAMES_TRANSPORT, serveClaims } from './peer-rpc.ts'
import { NameReconciler } from './reconciler.ts'
import { NameStore } from './store.ts'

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
  const stopServing = serveClaims(transport, async (node, wanted, options) => {
    checkAuthority(context)
    await store.claim(node, wanted, options)
  })
  return {
    start: () => reconciler.start(),
    naming: {
      names: () => reconciler.names,
      labels: () => reconciler.labels,
      untilNamed: () => reconciler.until((names) => names.has(membership.node), NAMED_MS_MAX),
    },
    handlers: handlersOf(context, { store, reconciler, isRevoked }),
    [Symbol.asyncDispose]: async () => {
      stopServing()
      await reconciler[Symbol.asyncDispose]()
    },
  }
}
