import type { PeerDeclaration } from '@mycelium/component/peers'
import { COMPONENTS } from '../src/components.ts'
import { FAULT_REPORTS } from '@mycelium/management/health'

export interface OwnedDeclaration {
  /** The name of the component that serves it, or `node`. */
  readonly owner: string
  readonly declaration: PeerDeclaration
}

/** All that other nodes can ask of a node with the built-in components, in their order. */
export const PEER_DECLARATIONS: readonly OwnedDeclaration[] = (
  await Promise.all(
    [{ name: 'node', loadPeers: async () => [FAULT_REPORTS] }, ...COMPONENTS].map(
      async ({ name, loadPeers }) =>
        ((await loadPeers?.()) ?? []).map((declaration) => ({ owner: name, declaration })),
    ),
  )
).flat()
