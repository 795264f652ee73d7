/** The commands that promote a node or change its type. */
import {
  ConflictError,
  type InputOf,
  isFullNode,
  type NodeContext,
  NotReadyError,
  UsageError,
} from '@mycelium/component'
import { NotAuthorityError, nodeTypesOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { whyReplicaIsNeeded } from '../../core/membership/needed-replica.ts'
import { keepsState } from '../state/known-replicas.ts'
import type { PrimaryState } from '../state/running.ts'
import type { NODE_TYPE_COMMANDS, PromotionView } from './commands.ts'
import type { PeerRpc } from './peer-rpc.ts'

/** How long the leader gets to remove a replica. It may have to hand over its leadership first. */
const REMOVAL_MS_MAX = 60_000
const POLL_INTERVAL_MS = 200

export type HandlerDeps = NodeContext & PrimaryState & { readonly rpc: PeerRpc }

/** Promotes or demotes another node. */
export async function promoteOther(
  deps: HandlerDeps,
  { node, type }: { readonly node: NodeId; readonly type: 'promote' | 'demote' | 'auto' },
  options: AbortOptions,
): Promise<PromotionView> {
  if (!isFullNode(deps)) throw new NotAuthorityError()
  checkKnown(deps, node)
  const { promotion } = await deps.rpc.ask(node, { type }, options)
  if (promotion === undefined) throw new ConflictError(`${node} did not report its promotion`)
  return promotion
}

/** Makes another node a full node or a light node. */
export async function changeType(
  deps: HandlerDeps,
  input: InputOf<(typeof NODE_TYPE_COMMANDS)['node.type']>,
  options: AbortOptions,
): Promise<void> {
  const { rpc, primary } = deps
  const change = { node: input.node as NodeId, nodeType: input.nodeType }
  const { node } = change
  const types = nodeTypesOf(deps.membership)
  types.check(change)
  checkKnown(deps, node)
  // This request also shows that the node is running, before anything is changed.
  const { fullNodeWork = [] } = await rpc.ask(node, { type: 'full-node-work' }, options)
  const certify = (): Promise<void> =>
    types.change(change, async (envelope) => {
      const certificate = Buffer.from(envelope).toString('base64')
      await rpc.ask(node, { type: 'certificate', certificate }, {})
    })
  if (keepsState(change.nodeType)) return await certify()
  const view = await deps.askState(() => primary.members(options))
  const need = whyReplicaIsNeeded(view, node)
  if (need === 'last-replica') {
    throw new ConflictError(`${node} has the only working replica of the shared state`, {
      remedy: 'add or start another full node first',
    })
  }
  const losses = [
    ...(need ? ['a vote that no other full node can take over'] : []),
    ...fullNodeWork,
  ]
  if (losses.length > 0 && !input.force) {
    throw new ConflictError(
      `the network needs ${node} as a full node, for ${losses.join(' and ')}`,
      { remedy: 'let another full node take that over, or accept the loss with --force' },
    )
  }
  if (!view.members.some((member) => member.node === node)) return await certify()
  try {
    await removeReplica(deps, node, options)
    await certify()
  } catch (error) {
    // A node that is still a full node should replicate again. A light node never offers to.
    await primary.changeMembers({ type: 'add', node }).catch((why: unknown) => {
      deps.logger.log('warn', 'a replica stays removed', { node, error: String(why) })
    })
    throw error
  }
}

/** Takes a node out of the Raft group while its replica still runs, so that no vote is missed. */
async function removeReplica(
  { primary, askState, clock }: HandlerDeps,
  node: NodeId,
  options: AbortOptions,
): Promise<void> {
  await askState(() => primary.changeMembers({ type: 'remove', node }, options))
  for (const endsAt = clock.now() + REMOVAL_MS_MAX; clock.now() < endsAt;) {
    const { members } = await askState(() => primary.members(options))
    if (!members.some((member) => member.node === node)) return
    await pause(POLL_INTERVAL_MS, options.signal ?? new AbortController().signal, clock)
  }
  throw new NotReadyError(`${node} could not hand over its vote, and stays a full node`, {
    fix: 'start the other full nodes (mycelium members), and repeat this command',
  })
}

function checkKnown({ members }: HandlerDeps, node: NodeId): void {
  if (members().some((member) => member.node === node)) return
  throw new UsageError(`${node} is not a known member: see mycelium nodes`)
}
