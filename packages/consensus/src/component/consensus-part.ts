/** What a node asks of the component. */
import {
  type Judge,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import { decodeEvidence } from '../core/evidence.ts'
import { encodeResultCertificate } from '../documents.ts'
import { Chamber } from './chamber.ts'
import { fullNodesIn } from './charter.ts'
import type { Commands, LogStatus } from './commands.ts'
import { handlersOf } from './handlers.ts'
import { metricsOf } from './metrics.ts'
import { standingOf, statusOf } from './report.ts'
import { policyIn } from './resolved.ts'
import { MEMBERS_FOR_A_LIAR, type Rule, SERVICE } from './terms.ts'

export async function createConsensusPart(
  context: NodeContext,
  { autoApprove }: { readonly autoApprove: readonly Rule[] },
): Promise<RunningComponent<Commands>> {
  const chamber = new Chamber(context, autoApprove)
  await chamber.load()
  const status = (): LogStatus | undefined => chamber.council && statusOf(chamber, chamber.council)
  return {
    handlers: handlersOf(chamber),
    judge: judgeOf(chamber),
    start: () => chamber.start(),
    isBusy: () => chamber.isInUse,
    offers: () => (chamber.isInUse ? [{ service: SERVICE }] : []),
    // Without a quorum a node serves all the same.
    checks: () => {
      const message = chamber.failure ?? status()?.message ?? 'nothing so far'
      return [{ name: 'decisions', ok: chamber.failure === undefined, message }]
    },
    metrics: () => metricsOf(status(), chamber.council?.barred.length ?? 0),
    status: () => ({ fields: chamber.council ? { decisions: status() } : {} }),
    [Symbol.asyncDispose]: () => chamber[Symbol.asyncDispose](),
  }
}

function judgeOf(chamber: Chamber): Judge {
  const checkCount = (nodes: readonly unknown[]): void => {
    if (nodes.length >= MEMBERS_FOR_A_LIAR) return
    throw new NotReadyError(`a final result takes ${MEMBERS_FOR_A_LIAR} full nodes`)
  }
  return {
    standingOf: (node) => standingOf(chamber.council, node),
    policy: (name) => policyIn(chamber.resolved, name),
    verifyFinally: async (task, options) => {
      checkCount(fullNodesIn(chamber.state))
      const { consensus, deciders } = await chamber.convene(options)
      checkCount(deciders)
      const { output, certificate } = await consensus.verifyFinally(task, options)
      return { output, certificate: encodeResultCertificate(certificate) }
    },
    report: async (bytes, options = {}) => {
      const evidence = decodeEvidence(bytes)
      await (await chamber.convene(options)).consensus.report(evidence, options)
    },
  }
}
