/** The daemon's handlers for the consensus commands. */
import {
  ConflictError,
  type Handlers,
  NEEDS_FULL_NODE,
  NotReadyError,
  UsageError,
} from '@mycelium/component'
import { createCrypto, createSigner, publicKeyOf, mandatedOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import type { Evidence } from '../core/evidence.ts'
import { sign } from '../core/signed.ts'
import { evidenceIdOf } from '../documents.ts'
import type { Hash } from '../wire.ts'
import { approvalMotionOf } from './archive-approvals.ts'
import type { LogManager } from './log-manager.ts'
import { fullNodesIn } from './signed-genesis.ts'
import type { CommandInput, CommandResult, Commands, ProposalStatus } from './commands.ts'
import { type Reconciler, idOf, secretOf } from './reconciler.ts'
import { evidenceFileOf } from './evidence-file.ts'
import { mandateOf, objectionTo, type NetworkView, networkViewOf } from './proposal-checks.ts'
import {
  changeOf,
  type Motion,
  PROPOSAL_BODY,
  PROPOSAL_BYTES_MAX,
  PROPOSAL_MS,
  proposalIn,
  PROPOSALS_MAX,
  describeMotion,
} from './proposal.ts'
import { toleranceOf, decidedOf, openProposalsOf, statusOf, trustOf } from './describe.ts'
import { policyIn } from './decided-state.ts'
import { MEMBERSHIP, POLICIES, shortOf, UPGRADES } from './terms.ts'

/** How long to wait for a proposal or a new log that other nodes have just got. */
const NEWS_MS = 2_000
/** How long a command waits for the decision on a proposal that has enough approvals. */
const DECISION_MS = 15_000

type Outcome = CommandResult<'propose'>

export function handlersOf(manager: LogManager): Handlers<Commands> {
  return {
    propose: (input, options) => propose(manager, input, options),
    approve: ({ id }, options) => answer(manager, id, true, options),
    reject: ({ id }, options) => answer(manager, id, false, options),
    'decisions.list': ({ last }) => list(manager, last),
    'decisions.refound': ({ without }, options) => refound(manager, without as NodeId[], options),
    trust: async ({ node }) => {
      const trust = await trustOf(reconcilerOf(manager), node as NodeId)
      if (trust.events.length > 0 || networkViewIn(manager).known.includes(node as NodeId))
        return trust
      throw new UsageError(`${node} is not a member: see mycelium nodes`)
    },
    'evidence.list': async () => ({
      evidence: (await evidenceIn(reconcilerOf(manager))).map(
        ({ evidence: { type }, ...rest }) => ({
          ...rest,
          type,
        }),
      ),
    }),
    'evidence.export': async ({ id }) => {
      const reconciler = reconcilerOf(manager)
      const found = pick(await evidenceIn(reconciler), id)
      if (!reconciler || !found)
        throw new UsageError(`there is no evidence ${id}: see mycelium evidence list`)
      const dossier = { lineage: reconciler.consensus.lineage(), evidence: found.evidence }
      return { log: reconciler.progress.log, text: evidenceFileOf(dossier) }
    },
  }
}

/** Returns the log's reconciler, or undefined if there is no log. Throws if it failed to open. */
function reconcilerOf({ reconciler, failure }: LogManager): Reconciler | undefined {
  if (reconciler || failure === undefined) return reconciler
  throw new NotReadyError(`the log of decisions is not open: ${failure}`)
}

/** Returns this node's view of the network. Without a log, it assumes the would-be founders. */
function networkViewIn({ reconciler, state, context, decidedState }: LogManager): NetworkView {
  const deciders = fullNodesIn(state).slice(0, MEMBERS_MAX)
  return (
    reconciler?.view ??
    networkViewOf(state, context.members(), { decidedState, deciders, barred: [], liars: [] })
  )
}

function pick<Item extends { readonly id: Hash }>(
  items: readonly Item[],
  id: string,
): Item | undefined {
  const [found, other] = items.filter((one) => one.id.startsWith(id.toLowerCase()))
  if (other) throw new UsageError(`several ids begin with ${id}: give more digits`)
  return found
}

const proposalsIn = (manager: LogManager): ProposalStatus[] =>
  manager.reconciler
    ? [...decidedOf(manager.reconciler), ...openProposalsOf(manager, manager.reconciler)]
    : []

function checkFull({ state, context }: LogManager): void {
  if (fullNodesIn(state).includes(context.membership.node)) return
  throw new UsageError('only full nodes decide', { remedy: NEEDS_FULL_NODE })
}

async function propose(
  manager: LogManager,
  { change }: CommandInput<'propose'>,
  options: AbortOptions,
): Promise<Outcome> {
  const { membership, signer, clock, random, audit } = manager.context
  checkFull(manager)
  const nonce = random.bytes(16)
  const motion = await motionOf(manager, change, nonce)
  const what = describeMotion(motion)
  const objection = objectionTo(motion, networkViewIn(manager))
  if (objection) throw new UsageError(`cannot propose ${what}: ${objection}`)
  const reconciler = await manager.ensureLog(options)
  // Reuse an equal proposal, so two operators who want the same do not split the approvals.
  const same = openProposalsOf(manager, reconciler).find(
    (one) =>
      one.what === what &&
      one.state === 'pending' &&
      !one.objection &&
      (motion.type !== 'rotate' || one.by === membership.node),
  )
  if (same) return await answer(manager, same.id, true, options)
  const expiresAt = Math.floor(clock.unixMs()) + PROPOSAL_MS
  const body = { log: reconciler.progress.log, nonce, expiresAt, motion }
  const proposal = sign({ node: membership.node, signer }, PROPOSAL_BODY, body)
  if (!proposalIn(changeOf(proposal))) {
    throw new UsageError(`the members and their history take more than ${PROPOSAL_BYTES_MAX} bytes`)
  }
  const id = idOf(proposal)
  if (!(await manager.proposalStore.add(id, { proposal, isApproved: true }))) {
    throw new ConflictError(`this node has ${PROPOSALS_MAX} open proposals: each ends after a week`)
  }
  audit.append({ event: 'proposal:made', detail: { id, what } })
  return await outcomeOf(manager, reconciler, id, options)
}

async function motionOf(
  manager: LogManager,
  change: CommandInput<'propose'>['change'],
  nonce: Uint8Array,
): Promise<Motion> {
  const { membership, seed } = manager.context
  if (change.type === 'policy') {
    const { name, value } = change
    if (name !== MEMBERSHIP || (value !== 'quorum' && value !== 'authority')) return change
    return {
      type: 'membership',
      mandate: value === 'quorum' ? mandateOf(networkViewIn(manager)) : undefined,
    }
  }
  if (change.type === 'upgrade') return approvalMotionOf({ ...change, kind: 'release', name: '' })
  if (change.type === 'component') return approvalMotionOf({ ...change, kind: 'component' })
  if (change.type === 'rotate') {
    const secret = secretOf(seed, nonce)
    if (change.what === 'isolation-key') return { ...change, next: createCrypto().sha256(secret) }
    if (await mandatedOf(membership).hasNetworkKey())
      return { ...change, next: createSigner(secret).publicKey }
    throw new UsageError('the network key is not here: propose this on the node that ran init')
  }
  const node = change.node as NodeId
  if (change.type !== 'exclude') return { ...change, node }
  return { ...change, node, lastNumber: manager.state.lastNumberOf(publicKeyOf(node)) }
}

async function answer(
  manager: LogManager,
  given: string,
  isApproved: boolean,
  options: AbortOptions,
): Promise<Outcome> {
  checkFull(manager)
  const find = (): ProposalStatus | undefined => pick(proposalsIn(manager), given)
  await manager.loop.until(() => find() !== undefined, { ...options, withinMs: NEWS_MS })
  const [reconciler, found] = [reconcilerOf(manager), find()]
  if (!reconciler || !found)
    throw new UsageError(`there is no proposal ${given}: see mycelium decisions list`)
  const { id, what, state, objection } = found
  if (state === 'decided' && !isApproved) {
    throw new ConflictError(`${shortOf(id)} is decided already: only another proposal changes that`)
  }
  if (objection && isApproved) throw new ConflictError(`cannot approve ${what}: ${objection}`)
  await manager.proposalStore.setVote(id, () => isApproved)
  const event = isApproved ? 'proposal:approved' : 'proposal:rejected'
  manager.context.audit.append({ event, detail: { id, what } })
  return await outcomeOf(manager, reconciler, id, options)
}

async function outcomeOf(
  manager: LogManager,
  reconciler: Reconciler,
  id: Hash,
  options: AbortOptions,
): Promise<Outcome> {
  const { loop } = manager
  const { quorum } = reconciler.consensus.status
  loop.wake()
  if (reconciler.voters.length >= quorum && reconciler.who('approved', id).length >= quorum) {
    await loop.until(() => reconciler.isDecided(id), { ...options, withinMs: DECISION_MS })
  }
  const proposal = pick(proposalsIn(manager), id)
  if (!proposal) throw new ConflictError(`the proposal ${shortOf(id)} has ended: propose it again`)
  return { proposal, status: statusOf(manager, reconciler) }
}

function list(manager: LogManager, last: number): CommandResult<'decisions.list'> {
  const { decidedState } = manager
  const reconciler = reconcilerOf(manager)
  const policies: Record<string, string> = {
    [MEMBERSHIP]: decidedState.mandate ? 'quorum' : 'authority',
    [UPGRADES]: policyIn(decidedState, UPGRADES) ?? 'authority',
  }
  for (const [name, { min }] of POLICIES)
    policies[name] = policyIn(decidedState, name) ?? String(min)
  if (reconciler === undefined) {
    const message = `nothing so far; ${toleranceOf(networkViewIn(manager).deciders.length)}`
    return { message, policies, proposals: [] }
  }
  const status = statusOf(manager, reconciler)
  const proposals = [...decidedOf(reconciler).slice(-last), ...openProposalsOf(manager, reconciler)]
  return { status, message: status.message, policies, proposals }
}

async function refound(
  manager: LogManager,
  without: readonly NodeId[],
  options: AbortOptions,
): Promise<CommandResult<'decisions.refound'>> {
  const { bootstrap, state, context, loop } = manager
  const reconciler = reconcilerOf(manager)
  if (!reconciler && !bootstrap.hasPledged)
    throw new ConflictError('there is no log to replace: the first proposal founds one')
  if (without.includes(context.membership.node)) throw new UsageError('--without names this node')
  const known = [...fullNodesIn(state), ...(reconciler?.deciders ?? [])]
  const unknownNode = without.find((node) => !known.includes(node))
  if (unknownNode) throw new UsageError(`${unknownNode} is not a full node: see mycelium nodes`)
  const left = reconciler?.voters.filter((node) => !without.includes(node)) ?? []
  if (reconciler && left.length >= reconciler.consensus.status.quorum) {
    throw new ConflictError(
      `the log has its quorum, ${left.length} can vote: there is nothing to do`,
    )
  }
  const before = bootstrap.adopted
  const founders = [...bootstrap.consent(without)]
  await bootstrap.found([])
  const isNew = (): boolean => bootstrap.adopted !== before
  if (!(await loop.until(isNew, { ...options, withinMs: NEWS_MS }))) return { founders }
  const next = await manager.ensureLog(options)
  return { founders, status: statusOf(manager, next) }
}

interface Listed {
  readonly id: Hash
  readonly height: number
  readonly evidence: Evidence
  readonly against: NodeId[]
}

/** Lists the evidence in the log, which accepts only evidence that changes a member's trust. */
async function evidenceIn(reconciler: Reconciler | undefined): Promise<Listed[]> {
  if (reconciler === undefined) return []
  const found = new Map<Hash, Listed>()
  for (const { node } of reconciler.lastState().standings) {
    for (const { evidence, height } of await reconciler.consensus.explainTrust(node)) {
      if (evidence === undefined) continue
      const id = evidenceIdOf(evidence)
      found.set(id, {
        id,
        height: Number(height),
        evidence,
        against: [...(found.get(id)?.against ?? []), node],
      })
    }
  }
  return [...found.values()].sort((one, other) => one.height - other.height)
}
