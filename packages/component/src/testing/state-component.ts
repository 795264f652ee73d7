/** The component `state` of a test network, which has no replicas and no elections. */
import type { Clock, NodeId, RangePage } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { type Component, defineComponent } from '../contract/component.ts'
import { implement } from '../contract/service-key.ts'
import { codeOf } from '../errors.ts'
import { type Management, MANAGEMENT_HOOK } from '../keys/hooks.ts'
import { isFullNode } from '../toolkit/full-node.ts'
import type { NodeContext, StateService } from '../contract/node-context.ts'
import { isReachable } from '../toolkit/reachability.ts'
import type { RunningComponent } from '../contract/running-component.ts'
import type { MemoryDirectory } from './memory-directory.ts'
import type { Connection, MemoryLinks } from './memory-links.ts'

/** How often a node that is cut off tries to read the keys that start its components. */
const RETRY_MS = 100

export interface StateDeps {
  readonly clock: Clock
  readonly links: MemoryLinks
  readonly directory: MemoryDirectory
  readonly connection: Connection
}

export function createStateComponent(deps: StateDeps): Component {
  return defineComponent({
    name: 'state',
    starts: 'always',
    load: async () => (context) => createState(deps, context),
  })
}

function createState(
  deps: StateDeps,
  context: NodeContext,
): RunningComponent<Record<never, never>> {
  const { state, leases } = deps.connection
  const directory = deps.directory.viewWith((node) => isReachable(context, node))
  return {
    handlers: {},
    provides: {
      ...{ state, leases, directory },
      network: context.membership.status().network!.id,
      askState: async <Result>(ask: () => Promise<Result>) => await ask(),
      primary: { ...createPrimary(deps, context), state },
    } satisfies StateService & { readonly primary: object },
    hooks: [implement(MANAGEMENT_HOOK, createManagement(deps, context))],
  }
}

/**
 * Stands in for the part of `Primary` of `@mycelium/spores` that tells who votes and leads. All
 * full nodes vote, and the first that is online leads those that are.
 */
function createPrimary({ links }: StateDeps, { membership, members }: NodeContext): object {
  const viewNow = () => {
    const voters = members().flatMap(({ node, isAuthority }) => (isAuthority ? node : []))
    const online = voters.filter((node) => links.isOnline(node as NodeId))
    const leader = links.isOnline(membership.node) ? online[0] : undefined
    const roleOf = (node: string): string => (node === leader ? 'leader' : 'voter')
    return { leader, members: voters.map((node) => ({ node, role: roleOf(node) })) }
  }
  return {
    status: () => ({ leader: viewNow().leader, view: viewNow() }),
    members: async () => viewNow(),
  }
}

function createManagement(deps: StateDeps, context: NodeContext): Management {
  const { links, directory, connection } = deps
  const { node } = context.membership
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
      void followKeys(deps, prefix, changed).catch((error: unknown) => {
        if (!connection.ended.aborted) throw error
      })
    },
    hasRecords: async (prefix, options) =>
      (await connection.state.range({ prefix }, { ...options, limit: 1 })).items.length > 0,
  }
}

/** Reports whether any key has the prefix: first for the present keys, then after each change. */
async function followKeys(
  deps: StateDeps,
  prefix: string,
  changed: (areThere: boolean) => void,
): Promise<void> {
  const { state, ended: signal } = deps.connection
  const { items, revision } = await readWhenOnline(deps, prefix)
  const keys = new Set(items.map(({ key }) => key))
  changed(keys.size > 0)
  for await (const { changes } of state.watch({ prefix }, { from: revision + 1n, signal })) {
    for (const { key, current } of changes) keys[current ? 'add' : 'delete'](key)
    changed(keys.size > 0)
  }
}

async function readWhenOnline(
  { clock, connection }: StateDeps,
  prefix: string,
): Promise<RangePage> {
  for (; ; await pause(RETRY_MS, connection.ended, clock)) {
    try {
      return await connection.state.range({ prefix })
    } catch (error) {
      if (codeOf(error) !== 'ERR_KV_UNAVAILABLE') throw error
    }
  }
}
