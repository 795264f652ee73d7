import type { NodeContext, SharedState } from '@mycelium/component'
import { INTRODUCTIONS } from './supervisor/introductions.ts'

type Deps = Pick<NodeContext, 'membership' | 'transport'> & Pick<SharedState, 'directory'>

/** Calls `changed` when a peer, a certificate or an offer comes or goes, until `signal` aborts. */
export function watchNetwork(deps: Deps, changed: () => void, signal: AbortSignal): void {
  const { directory, membership } = deps
  directory.watch?.(changed, signal)
  for (const name of ['peer:up', 'peer:down'] as const)
    INTRODUCTIONS.transportOf(deps).addEventListener(name, changed, { signal })
  for (const name of ['member:proven', 'member:revoked', 'fact'] as const)
    membership.addEventListener(name, changed, { signal })
}
