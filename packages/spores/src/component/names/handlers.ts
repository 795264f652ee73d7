/** Handles the command that renames a node. */
import {
  type NodeContext,
  NotReadyError,
  type RunningComponent,
  UsageError,
} from '@mycelium/component'
import type { PrimaryState } from '../running.ts'
import type { NAME_COMMANDS } from './commands.ts'
import type { NameReconciler } from './reconciler.ts'
import type { NameStore } from './store.ts'

/** How long a new node, or a change of a name, waits for this node to see the name. */
export const NAMED_MS_MAX = 2_000

interface Parts {
  readonly store: NameStore
  readonly reconciler: NameReconciler
  readonly isRevoked: (node: string) => boolean
}

export function checkAuthority({ membership }: NodeContext): void {
  if (membership.status().network?.isAuthority === true) return
  throw new NotReadyError('only an authority can name a node', { fix: 'run this on a full node' })
}

export function handlersOf(
  context: NodeContext & PrimaryState,
  { store, reconciler, isRevoked }: Parts,
): RunningComponent<typeof NAME_COMMANDS>['handlers'] {
  return {
    'node.set': async ({ node, name }, options) => {
      checkAuthority(context)
      const isKnown = reconciler.names.has(node) || context.members().some((m) => m.node === node)
      if (!isKnown || isRevoked(node)) {
        throw new UsageError(`${node} is not a known member: see mycelium nodes`)
      }
      const formerName = await context.askState(() => store.rename(node, name, options))
      await reconciler.until((names) => names.get(node) === name, NAMED_MS_MAX)
      return { node, name, ...(formerName !== undefined && { formerName }) }
    },
  }
}
