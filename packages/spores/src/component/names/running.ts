import {
  implement,
  isReachable,
  NAMING_HOOK,
  type NodeContext,
  type RunningComponent,
} from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import type { PrimaryState } from '../state/running.ts'
import { CachedNames } from './cached-names.ts'
import type { NAME_COMMANDS } from './commands.ts'
import { checkAuthority, handlersOf, NAMED_MS_MAX } from './handlers.ts'
import { NAME_CLAIMS } from './peer-rpc.ts'
import { NameReconciler } from './reconciler.ts'
import { NameStore } from './store.ts'

export async function createNames(
  context: NodeContext & PrimaryState,
  { nodeName: configuredName }: { readonly nodeName: string },
): Promise<RunningComponent<typeof NAME_COMMANDS>> {
  const { membership, folder, network } = context
  const revocations = { isRevoked: (node: string) => isRevoked(membership, node) }
  const store = new NameStore({ ...context, ...revocations })
  const cache = new CachedNames({ folder, network })
  await cache.open()
  const parts = { store, cache, ...revocations, configuredName }
  const reconciler = new NameReconciler({
    ...context,
    ...parts,
    isReachable: (node) => isReachable(context, node),
  })
  const served = NAME_CLAIMS.serve(context, async (wanted, { from, signal }) => {
    checkAuthority(context)
    await store.claim(from, wanted, { signal })
    return null
  })
  return {
    start: () => reconciler.start(),
    hooks: [
      implement(NAMING_HOOK, {
        names: () => reconciler.names,
        shownNames: () => reconciler.shownNames,
        labels: () => reconciler.labels,
        lastNameOf: (node, options) => store.lastNameOf(node, options),
        untilNamed: () => reconciler.until((names) => names.has(membership.node), NAMED_MS_MAX),
      }),
    ],
    handlers: handlersOf(context, { store, reconciler, ...revocations }),
    [Symbol.asyncDispose]: async () => {
      served[Symbol.dispose]()
      await reconciler[Symbol.asyncDispose]()
    },
  }
}
