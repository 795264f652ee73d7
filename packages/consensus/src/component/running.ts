/** Wires the running component into the node. */
import {
  implement,
  type Judge,
  JUDGE_HOOK,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import { decodeEvidence } from '../core/evidence.ts'
import { quorumOf } from '../core/members.ts'
import { encodeResultCertificate } from '../documents.ts'
import { isApproved } from './archive-approvals.ts'
import { LogManager } from './log-manager.ts'
import { fullNodesIn } from './signed-genesis.ts'
import type { Commands, LogStatus } from './commands.ts'
import { handlersOf } from './handlers.ts'
import { metricsOf } from './metrics.ts'
import { standingOf, statusOf, warningsOf } from './describe.ts'
import { policyIn } from './decided-state.ts'
import { BFT_MEMBERS_MIN, MEMBERSHIP, POLICY_NAMES, type Rule, SERVICE, UPGRADES } from './terms.ts'

/** How long to wait for connected members that may still be opening the log. */
const VOTERS_MS = 20_000

export async function createConsensusComponent(
  context: NodeContext,
  { autoApprove }: { readonly autoApprove: readonly Rule[] },
): Promise<RunningComponent<Commands>> {
  const manager = new LogManager(context, autoApprove)
  await manager.load()
  const status = (): LogStatus | undefined =>
    manager.reconciler && statusOf(manager, manager.reconciler)
  return {
    handlers: handlersOf(manager),
    hooks: [implement(JUDGE_HOOK, judgeOf(manager))],
    start: () => manager.start(),
    isBusy: () => manager.isInUse,
    offers: () => (manager.isInUse ? [{ service: SERVICE }] : []),
    partners: () => manager.partners,
    // A node without a quorum still counts as healthy.
    checks: () => {
      const said = manager.failure ?? { message: status()?.message ?? 'nothing so far' }
      return [{ name: 'decisions', ok: manager.failure === undefined, ...said }]
    },
    metrics: () => metricsOf(status(), manager.reconciler?.barred.length ?? 0),
    status: () => ({ fields: manager.reconciler ? { decisions: status() } : {} }),
    findings: ({ isPoll }) => (isPoll || !manager.reconciler ? [] : warningsOf(manager.reconciler)),
    [Symbol.asyncDispose]: () => manager[Symbol.asyncDispose](),
  }
}

/**
 * Throws unless a quorum can vote, so a finished task never waits on a lost quorum for its final
 * result.
 */
export function checkJudges(members: readonly NodeId[], there: readonly NodeId[]): void {
  if (members.length < BFT_MEMBERS_MIN) {
    throw new NotReadyError(`a final result takes ${BFT_MEMBERS_MIN} full nodes`)
  }
  const count = members.filter((node) => there.includes(node)).length
  const quorum = quorumOf(members.length)
  if (count < quorum)
    throw new NotReadyError(`a final result takes ${quorum} votes, and ${count} can vote now`)
}

function judgeOf(manager: LogManager): Judge {
  return {
    standingOf: (node) => standingOf(manager.reconciler, node),
    policy: (name) => policyIn(manager.decidedState, name),
    policies: () => {
      const { policies, mandate } = manager.decidedState
      const named = policies.filter(([name]) => POLICY_NAMES.includes(name))
      return { ...Object.fromEntries(named), ...(mandate && { [MEMBERSHIP]: 'quorum' }) }
    },
    approvalOf: (subject) => {
      const { reconciler, decidedState, hasLog, isCurrent } = manager
      if (!hasLog) return undefined
      if (!reconciler || !isCurrent) return 'unknown'
      if (policyIn(decidedState, UPGRADES) !== 'quorum') return 'unneeded'
      return isApproved(subject, decidedState.policies, reconciler.progress.decided)
        ? 'approved'
        : 'missing'
    },
    verifyFinally: async (task, options) => {
      const { fabric, membership } = manager.context
      const connected = [membership.node, ...fabric.peers.map(({ peer }) => peer)]
      if (!manager.bootstrap.adopted)
        checkJudges(fullNodesIn(manager.state).slice(0, MEMBERS_MAX), connected)
      const reconciler = await manager.ensureLog(options)
      const { consensus } = reconciler
      checkJudges(reconciler.deciders, connected)
      const canVote = (): boolean => reconciler.voters.length >= consensus.status.quorum
      await manager.loop.until(canVote, { ...options, withinMs: VOTERS_MS })
      checkJudges(reconciler.deciders, reconciler.voters)
      const { output, certificate } = await consensus.verifyFinally(task, options)
      return { output, certificate: encodeResultCertificate(certificate) }
    },
    report: async (bytes, options = {}) => {
      const evidence = decodeEvidence(bytes)
      await (await manager.ensureLog(options)).consensus.report(evidence, options)
    },
  }
}
