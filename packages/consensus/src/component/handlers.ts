/** The daemon's handlers for the consensus commands. */
import { ConflictError, type Handlers, NotReadyError, UsageError } from '@mycelium/component'
import { createCrypto, createSigner, publicKeyOf, mandatedOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import type { Evidence } from '../core/evidence.ts'
import { sign } from '../core/signed.ts'
import { evidenceIdOf } from '../documents.ts'
import type { Hash } from '../wire.ts'
import type { LogManager } from './log-manager.ts'
import { fullNodesIn } from './signed-genesis.ts'
import type { CommandInput, CommandResult, Commands, ProposalStatus } from './commands.ts'
import { type Reconciler, idOf, secretOf } from './reconciler.ts'
import { evidenceFileOf } from './evidence-file.ts'
import { mandateOf, objectionTo, type Outlook, outlookOf } from './proposal-checks.ts'
import {
  changeOf,
  type Motion,
  PROPOSAL_BODY,
  PROPOSAL_BYTES_MAX,
  PROPOSAL_MS,
  proposalIn,
  PROPOSALS_MAX,
  wordsOf,
} from './proposal.ts'
import { bearingOf, decidedOf, openProposalsOf, statusOf, trustOf } from './describe.ts'
import { policyIn } from './decided-state.ts'
import { MEMBERSHIP, POLICIES, shortOf } from './terms.ts'

/** How long to wait for a proposal or a new log that other nodes have just got. */
const NEWS_MS = 2_000
/** How long a command waits for the decision on a proposal that has enough approvals. */
const DECISION_MS = 15_000

type Outcome = CommandResult<'propose'>

export function handlersOf(chamber: LogManager): Handlers<Commands> {
  return {
    propose: (input, options) => propose(chamber, input, options),
    approve: ({ id }, options) => answer(chamber, id, true, options),
    reject: ({ id }, options) => answer(chamber, id, false, options),
    'decisions.list': ({ last }) => list(chamber, last),
    'decisions.refound': ({ without }, options) => refound(chamber, without as NodeId[], options),
    trust: async ({ node }) => {
      const trust = await trustOf(councilOf(chamber), node as NodeId)
      if (trust.events.length > 0 || outlookIn(chamber).known.includes(node as NodeId)) return trust
      throw new UsageError(`${node} is no member: see mycelium nodes`)
    },
    'evidence.list': async () => ({
      evidence: (await evidenceIn(councilOf(chamber))).map(({ evidence: { type }, ...rest }) => ({
        ...rest,
        type,
      })),
    }),
    'evidence.export': async ({ id }) => {
      const council = councilOf(chamber)
      const found = pick(await evidenceIn(council), id)
      if (!council || !found)
        throw new UsageError(`there is no evidence ${id}: see mycelium evidence list`)
      const dossier = { lineage: council.consensus.lineage(), evidence: found.evidence }
      return { log: council.minutes.log, text: evidenceFileOf(dossier) }
    },
  }
}

/** Returns the log's reconciler, or undefined if there is no log. Throws if it failed to open. */
function councilOf({ council, failure }: LogManager): Reconciler | undefined {
  if (council || failure === undefined) return council
  throw new NotReadyError(`the log of decisions is not open: ${failure}`)
}

/** Returns this node's view of the network. Without a log, it assumes the would-be founders. */
function outlookIn({ council, state, context, resolved }: LogManager): Outlook {
  const deciders = fullNodesIn(state).slice(0, MEMBERS_MAX)
  return (
    council?.outlook ??
    outlookOf(state, context.members(), { resolved, deciders, barred: [], liars: [] })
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

const proposalsIn = (chamber: LogManager): ProposalStatus[] =>
  chamber.council
    ? [...decidedOf(chamber.council), ...openProposalsOf(chamber, chamber.council)]
    : []

function checkFull({ state, context }: LogManager): void {
  if (fullNodesIn(state).includes(context.membership.node)) return
  throw new UsageError(
    'only full nodes decide: run this on one that mycelium nodes calls an authority',
  )
}

async function propose(
  chamber: LogManager,
  { change }: CommandInput<'propose'>,
  options: AbortOptions,
): Promise<Outcome> {
  const { membership, signer, clock, random, audit } = chamber.context
  checkFull(chamber)
  const nonce = random.bytes(16)
  const motion = await motionOf(chamber, change, nonce)
  const what = wordsOf(motion)
  const objection = objectionTo(motion, outlookIn(chamber))
  if (objection) throw new UsageError(`cannot propose ${what}: ${objection}`)
  const council = await chamber.convene(options)
  // Reuse an equal proposal, so two operators who want the same do not split the approvals.
  const same = openProposalsOf(chamber, council).find(
    (one) =>
      one.what === what &&
      one.state === 'pending' &&
      !one.objection &&
      (motion.type !== 'rotate' || one.by === membership.node),
  )
  if (same) return await answer(chamber, same.id, true, options)
  const expiresAt = Math.floor(clock.unixMs()) + PROPOSAL_MS
  const body = { log: council.minutes.log, nonce, expiresAt, motion }
  const proposal = sign({ node: membership.node, signer }, PROPOSAL_BODY, body)
  if (!proposalIn(changeOf(proposal))) {
    throw new UsageError(`the members and their history take more than ${PROPOSAL_BYTES_MAX} bytes`)
  }
  const id = idOf(proposal)
  if (!(await chamber.docket.add(id, { proposal, isApproved: true }))) {
    throw new ConflictError(`this node has ${PROPOSALS_MAX} open proposals: each ends after a week`)
  }
  audit.append({ event: 'proposal:made', detail: { id, what } })
  return await outcomeOf(chamber, council, id, options)
}

async function motionOf(
  chamber: LogManager,
  change: CommandInput<'propose'>['change'],
  nonce: Uint8Array,
): Promise<Motion> {
  const { membership, seed } = chamber.context
  if (change.type === 'policy') {
    const { name, value } = change
    if (name !== MEMBERSHIP || (value !== 'quorum' && value !== 'authority')) return change
    return {
      type: 'membership',
      mandate: value === 'quorum' ? mandateOf(outlookIn(chamber)) : undefined,
    }
  }
  if (change.type === 'rotate') {
    const secret = secretOf(seed, nonce)
    if (change.what === 'isolation-key') return { ...change, next: createCrypto().sha256(secret) }
    if (await mandatedOf(membership).hasNetworkKey())
      return { ...change, next: createSigner(secret).publicKey }
    throw new UsageError('the network key is not here: propose this on the node that ran init')
  }
  const node = change.node as NodeId
  if (change.type !== 'exclude') return { ...change, node }
  return { ...change, node, lastNumber: chamber.state.lastNumberOf(publicKeyOf(node)) }
}

async function answer(
  chamber: LogManager,
  given: string,
  isApproved: boolean,
  options: AbortOptions,
): Promise<Outcome> {
  checkFull(chamber)
  const find = (): ProposalStatus | undefined => pick(proposalsIn(chamber), given)
  await chamber.looks.until(() => find() !== undefined, { ...options, withinMs: NEWS_MS })
  const [council, found] = [councilOf(chamber), find()]
  if (!council || !found)
    throw new UsageError(`there is no proposal ${given}: see mycelium decisions list`)
  const { id, what, state, objection } = found
  if (state === 'decided' && !isApproved) {
    throw new ConflictError(`${shortOf(id)} is decided already: only another proposal changes that`)
  }
  if (objection && isApproved) throw new ConflictError(`cannot approve ${what}: ${objection}`)
  await chamber.docket.say(id, () => isApproved)
  const event = isApproved ? 'proposal:approved' : 'proposal:rejected'
  chamber.context.audit.append({ event, detail: { id, what } })
  return await outcomeOf(chamber, council, id, options)
}

async function outcomeOf(
  chamber: LogManager,
  council: Reconciler,
  id: Hash,
  options: AbortOptions,
): Promise<Outcome> {
  const { looks } = chamber
  const { quorum } = council.consensus.status
  looks.wake()
  if (council.voters.length >= quorum && council.who('approved', id).length >= quorum) {
    await looks.until(() => council.isDecided(id), { ...options, withinMs: DECISION_MS })
  }
  const proposal = pick(proposalsIn(chamber), id)
  if (!proposal) throw new ConflictError(`the proposal ${shortOf(id)} has ended: propose it again`)
  return { proposal, status: statusOf(chamber, council) }
}

function list(chamber: LogManager, last: number): CommandResult<'decisions.list'> {
  const { resolved } = chamber
  const council = councilOf(chamber)
  const policies: Record<string, string> = {
    [MEMBERSHIP]: resolved.mandate ? 'quorum' : 'authority',
  }
  for (const [name, { min }] of POLICIES) policies[name] = policyIn(resolved, name) ?? String(min)
  if (council === undefined) {
    const message = `nothing so far; ${bearingOf(outlookIn(chamber).deciders.length)}`
    return { message, policies, proposals: [] }
  }
  const status = statusOf(chamber, council)
  const proposals = [...decidedOf(council).slice(-last), ...openProposalsOf(chamber, council)]
  return { status, message: status.message, policies, proposals }
}

async function refound(
  chamber: LogManager,
  without: readonly NodeId[],
  options: AbortOptions,
): Promise<CommandResult<'decisions.refound'>> {
  const { founding, state, context, looks } = chamber
  const council = councilOf(chamber)
  if (!council && !founding.hasPledged)
    throw new ConflictError('there is no log to give up: the first proposal founds one')
  if (without.includes(context.membership.node)) throw new UsageError('--without names this node')
  const known = [...fullNodesIn(state), ...(council?.deciders ?? [])]
  const stranger = without.find((node) => !known.includes(node))
  if (stranger) throw new UsageError(`${stranger} is no full node: see mycelium nodes`)
  const left = council?.voters.filter((node) => !without.includes(node)) ?? []
  if (council && left.length >= council.consensus.status.quorum) {
    throw new ConflictError(
      `the log has its quorum, ${left.length} can vote: there is nothing to do`,
    )
  }
  const before = founding.adopted
  const founders = [...founding.consent(without)]
  await founding.found([])
  const isNew = (): boolean => founding.adopted !== before
  if (!(await looks.until(isNew, { ...options, withinMs: NEWS_MS }))) return { founders }
  const next = await chamber.convene(options)
  return { founders, status: statusOf(chamber, next) }
}

interface Listed {
  readonly id: Hash
  readonly height: number
  readonly evidence: Evidence
  readonly against: NodeId[]
}

/** Lists the evidence in the log, which accepts only evidence that changes a member's trust. */
async function evidenceIn(council: Reconciler | undefined): Promise<Listed[]> {
  if (council === undefined) return []
  const found = new Map<Hash, Listed>()
  for (const { node } of council.lastState().standings) {
    for (const { evidence, height } of await council.consensus.explainTrust(node)) {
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
