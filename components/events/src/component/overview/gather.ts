/** Collects the facts of the verdict from the node and its components. */
import { callerOf, explainError } from '@mycelium/component'
import { withNodeNames } from '@mycelium/component/core'
import type { Advised } from '@mycelium/interface/errors'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import type { PLACEMENT_COMMANDS } from '@mycelium/management/component'
import type { NetworkFacts, Survey } from '../../core/facts.ts'
import { type Context, machinesOf, namesIn, ownName } from '../context.ts'
import { witnessLinkOf } from './witness-links.ts'

/** How long the shared state may take to prove that it has a majority. An election fits in it. */
const MAJORITY_MS_MAX = 2_500
const SURVEY_MS_MAX = 10_000

type Namer = <Said extends Advised & { readonly why?: string | undefined }>(said: Said) => Said

export async function gatherFacts(context: Context, stopped: AbortSignal): Promise<NetworkFacts> {
  const bounded = <Result>(ms: number, work: (signal: AbortSignal) => Promise<Result>) =>
    withTimeout({ clock: context.clock, ms, signal: stopped }, (signal) =>
      unlessAborted(work(signal), signal),
    )
  const [, majority] = await Promise.allSettled([
    // This pings the members, so that one that has just lost power does not count as connected.
    context.call('nodes', {}, { signal: stopped }),
    // Any read needs a majority, whether or not its key exists.
    bounded(MAJORITY_MS_MAX, (signal) => context.state.get('config/overview', { signal })),
  ])
  const names = namesIn(context)
  const named: Namer = (said) => ({
    ...said,
    message: withNodeNames(said.message, names),
    ...(said.remedy && { remedy: withNodeNames(said.remedy, names) }),
    ...(said.why && { why: withNodeNames(said.why, names) }),
  })
  const survey =
    majority.status === 'rejected'
      ? 'no-majority'
      : await bounded(SURVEY_MS_MAX, (signal) => surveyOf(context, named, signal)).catch(
          (error: unknown) => {
            const { message, remedy } = named(explainError(error))
            return { failure: message, remedy }
          },
        )
  stopped.throwIfAborted()
  const voters = context.primary.status()
  const sites = context.machineSites?.()
  return {
    sites: [...new Set(sites?.byNode.values())].sort(),
    survivesSiteLoss: sites?.isLossSurvived,
    observer: ownName(context),
    machines: machinesOf(context.members()).map((one) => ({
      ...one,
      witnessLink: witnessLinkOf(one.node, voters),
    })),
    warnings: (context.warnings?.() ?? []).map((one) => ({
      ...named(one),
      fix: withNodeNames(one.fix, names),
      wording: one.wording && {
        headline: withNodeNames(one.wording.headline, names),
        message: withNodeNames(one.wording.message ?? one.message, names),
        fix: withNodeNames(one.wording.fix ?? one.fix, names),
      },
    })),
    survey: context.isSelfRevoked?.() ? 'revoked' : survey,
  }
}

async function surveyOf(context: Context, named: Namer, signal: AbortSignal): Promise<Survey> {
  const [services = [], { machines, leaving = [], sites = [] }] = await Promise.all([
    context.workload?.survey?.({ signal }),
    callerOf<typeof PLACEMENT_COMMANDS>(context)('placement.capacity', {}, { signal }),
  ])
  return {
    services: services.map(named).sort((one, other) => (one.name < other.name ? -1 : 1)),
    shortfalls: new Map(
      [...machines, ...leaving].map(({ node, shortfalls }) => [node, shortfalls.map(named)]),
    ),
    siteShortfalls: new Map(sites.map(({ site, shortfalls }) => [site, shortfalls.map(named)])),
  }
}
