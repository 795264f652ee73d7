/** Wires the running component into the node. */
import {
  type Judge,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import { decodeEvidence } from '../core/evidence.ts'
import { quorumOf } from '../core/members.ts'
import { encodeResultCertificate } from '../documents.ts'
import { LogManager } from './log-manager.ts'
import { fullNodesIn } from './signed-genesis.ts'
import type { Commands, LogStatus } from './commands.ts'
import { handlersOf } from './handlers.ts'
import { metricsOf } from './metrics.ts'
import { standingOf, statusOf, warningsOf } from './describe.ts'
import { policyIn } from './decided-state.ts'
import { MEMBERS_FOR_A_LIAR, type Rule, SERVICE } from './terms.ts'

/** How long to wait for connected members that may still be opening the log. */
const VOTERS_MS = 20_000

export async function createConsensusComponent(
  context: NodeContext,
  { autoApprove }: { readonly autoApprove: readonly Rule[] },
): Promise<RunningComponent<Commands>> {
  const chamber = new LogManager(context, autoApprove)
  await chamber.load()
  const status = (): LogStatus | undefined => chamber.council && statusOf(chamber, chamber.council)
  return {
    handlers: handlersOf(chamber),
    judge: judgeOf(chamber),
    start: () => chamber.start(),
    isBusy: () => chamber.isInUse,
    offers: () => (chamber.isInUse ? [{ service: SERVICE }] : []),
    // A node without a quorum still counts as healthy.
    checks: () => {
      const message = chamber.failure ?? status()?.message ?? 'nothing so far'
      return [{ name: 'decisions', ok: chamber.failure === undefined, message }]
    },
    metrics: () => metricsOf(status(), chamber.council?.barred.length ?? 0),
    status: () =>
      chamber.council
        ? { fields: { decisions: status() }, warnings: warningsOf(chamber.council) }
        : { fields: {} },
    [Symbol.asyncDispose]: () => chamber[Symbol.asyncDispose](),
  }
}

/**
 * Throws unless a quorum can vote, so a finished task never waits on a lost quorum for its final
 * result.
 */
export function checkJudges(members: readonly NodeId[], there: readonly NodeId[]): void {
  if (members.length < MEMBERS_FOR_A_LIAR) {
    throw new NotReadyError(`a final result takes ${MEMBERS_FOR_A_LIAR} full nodes`)
  }
  const count = members.filter((node) => there.includes(node)).length
  const quorum = quorumOf(members.length)
  if (count < quorum)
    throw new NotReadyError(`a final result takes ${quorum} votes, and ${count} can vote now`)
}

function judgeOf(chamber: LogManager): Judge {
  return {
    standingOf: (node) => standingOf(chamber.council, node),
    policy: (name) => policyIn(chamber.resolved, name),
    verifyFinally: async (task, options) => {
      const { fabric, membership } = chamber.context
      const connected = [membership.node, ...fabric.peers.map(({ peer }) => peer)]
      if (!chamber.founding.adopted)
        checkJudges(fullNodesIn(chamber.state).slice(0, MEMBERS_MAX), connected)
      const council = await chamber.convene(options)
      const { consensus } = council
      checkJudges(council.deciders, connected)
      const canVote = (): boolean => council.voters.length >= consensus.status.quorum
      await chamber.looks.until(canVote, { ...options, withinMs: VOTERS_MS })
      checkJudges(council.deciders, council.voters)
      const { output, certificate } = await consensus.verifyFinally(task, options)
      return { output, certificate: encodeResultCertificate(certificate) }
    },
    report: async (bytes, options = {}) => {
      const evidence = decodeEvidence(bytes)
      await (await chamber.convene(options)).consensus.report(evidence, options)
    },
  }
}
