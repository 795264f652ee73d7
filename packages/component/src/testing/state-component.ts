/** The component `state` of a test network, which has no replicas and no elections. */
import type { KeyValueState } from '@mycelium/interface'
import { type Component, defineComponent } from '../component.ts'
import { isFullNode } from '../full-node.ts'
import type { NodeContext, SharedState } from '../node-context.ts'
import { isReachable } from '../reachability.ts'
import type { Management, RunningComponent } from '../running-component.ts'
import type { MemoryDirectory } from './memory-directory.ts'
import type { MemoryLinks } from './memory-links.ts'

/** What the nodes of a test network have in common. */
export interface Shared {
  readonly links: MemoryLinks
  readonly directory: MemoryDirectory
}

export function createStateComponent(shared: Shared): Component {
  return defineComponent({
    name: 'state',
    starts: 'always',
    load: async () => (context) => createState(shared, context),
  })
}

function createState(shared: Shared, context: NodeContext): RunningComponent<Record<never, never>> {
  const { node, network } = context.membership.status()
  const state = shared.links.stateOf(node)
  const leases = shared.links.openLeases(node)
  const directory = shared.directory.viewWith((other) => isReachable(context, other))
  const stopped = new AbortController()
  return {
    handlers: {},
    provides: {
      ...({ state, leases, directory } satisfies SharedState),
      // The built-in components also use these two members of the real component.
      network: network?.id,
      askState: async <Result>(ask: () => Promise<Result>) => await ask(),
    },
    management: createManagement(shared, context, stopped.signal),
    [Symbol.asyncDispose]: async () => {
      stopped.abort()
      await leases.stop()
    },
  }
}

function createManagement(
  { links, directory }: Shared,
  context: NodeContext,
  signal: AbortSignal,
): Management {
  const { node } = context.membership
  const state = links.stateOf(node)
  return {
    isSelfSufficient: () => true,
    isVoter: () => isFullNode(context),
    failure: () => undefined,
    handOff: async () => {},
    announce: (description) => directory.announce(node, description),
    offer: (offers) => {
      if (links.isOnline(node)) directory.offer(node, offers)
    },
    nodes: () => directory.nodes,
    watch: (prefix, changed) => {
      void followKeys(state, { prefix, signal }, changed).catch((error: unknown) => {
        if (!signal.aborted) throw error
      })
    },
    hasRecords: async (prefix, options) =>
      (await state.range({ prefix }, { ...options, limit: 1 })).items.length > 0,
  }
}

/** Reports whether any key has the prefix: first for the present keys, then after each change. */
async function followKeys(
  state: KeyValueState,
  { prefix, signal }: { readonly prefix: string; readonly signal: AbortSignal },
  changed: (areThere: boolean) => void,
): Promise<void> {
  const { items, revision } = await state.range({ prefix }, { signal })
  const keys = new Set(items.map(({ key }) => key))
  changed(keys.size > 0)
  for await (const { changes } of state.watch({ prefix }, { from: revision + 1n, signal })) {
    for (const { key, current } of changes) keys[current ? 'add' : 'delete'](key)
    changed(keys.size > 0)
  }
}
