/** Tells the process host what the network knows and has decided about its members. */
import { totalmem } from 'node:os'
import { isDrained, isReachable, type Offer } from '@mycelium/component'
import type { NamedStore } from '@mycelium/component/records'
import type { NodeId } from '@mycelium/interface'
import { DISTRUST_MS } from '../constants.ts'
import type { Candidate } from '../core/placement.ts'
import type { NodePolicy } from '../host-deps.ts'
import type { Context } from './context.ts'
import type { Miscomputation } from './store.ts'

/** The service by which nodes say how many replicas they take. */
const SERVICE = 'mycelium-processes'
/** The share of a machine's memory for replicas. A snapshot briefly takes as much again. */
const MEMORY_SHARE = 0.5

export interface PolicyDeps extends Context {
  readonly findings: NamedStore<Miscomputation>
  readonly replicasMax: number
  readonly signal: AbortSignal
}

/** Returns this node's offer. One without room also counts, so that nobody waits for it. */
export function offerOf({ workload, replicasMax, fabric }: PolicyDeps): Offer {
  const replicas = workload?.takesWork() === false ? 0 : replicasMax
  const wantsNone = replicas === 0 && !isDrained(workload?.drainOf?.(fabric.nodeId))
  const memoryBytes = Math.floor(totalmem() * MEMORY_SHARE)
  return {
    service: SERVICE,
    details: {
      replicas: [`${replicas}`],
      memoryBytes: [`${memoryBytes}`],
      wantsNone: [`${wantsNone}`],
    },
  }
}

export function isRecent(
  { clock }: Pick<Context, 'clock'>,
  { atMs }: { readonly atMs: number },
): boolean {
  return clock.unixMs() - atMs < DISTRUST_MS
}

export function wasOutvoted(deps: PolicyDeps, node: NodeId): boolean {
  return deps.findings.all.some((one) => one.node === node && isRecent(deps, one))
}

export function createPolicy(deps: PolicyDeps): NodePolicy {
  const { directory, fabric, membership, workload, trust, findings, signal } = deps
  const fullNodes = (): readonly NodeId[] => membership.status().network?.authorities ?? []
  return {
    candidates: () => candidatesOf(deps),
    expectsCandidates: () => {
      const known = new Set(directory.offersOf(SERVICE).map(({ node }) => node))
      return fabric.peers.some(({ peer }) => !known.has(peer) && !isClient(deps, peer))
    },
    isManager: () =>
      fullNodes()
        .toSorted()
        .find((node) => isReachable(deps, node)) === fabric.nodeId,
    mayControl: (node) => fullNodes().includes(node),
    absenceOf: (node) => {
      const drain = workload?.drainOf?.(node)
      if (drain === 'maintenance') return 'returning'
      const offer = directory.offersOf(SERVICE).find((one) => one.node === node)
      return drain === 'for-good' || offer?.details?.['wantsNone']?.[0] === 'true'
        ? 'leaving'
        : undefined
    },
    report: async (process, { node, atMs, subject }) => {
      if (findings.all.some((one) => one.node === node && one.atMs >= atMs)) return
      await findings.replace(node, () => ({ version: 1, node, process, atMs }), { signal })
      deps.history?.record({
        type: 'process.outvoted',
        subject: process,
        message:
          `The replica of ${process} on ${node} was outvoted: ` +
          `its ${subject} differed from two others.`,
        isTrouble: true,
        occurrence: `${node} ${atMs}`,
      })
    },
    isDistrusted: (node) => wasOutvoted(deps, node) || trust.standingOf(node).rank === 'barred',
  }
}

function isClient({ directory }: Context, node: NodeId): boolean {
  return directory.node(node)?.nodeType === 'hypha'
}

function candidatesOf(deps: PolicyDeps): Candidate[] {
  const { directory, fabric, trust, workload } = deps
  const offers = new Map<NodeId, Offer>(directory.offersOf(SERVICE).map((one) => [one.node, one]))
  // This node's own offer may not have reached the directory yet.
  offers.set(fabric.nodeId, offerOf(deps))
  return [...offers].flatMap(([node, { details }]) => {
    const { rank } = trust.standingOf(node)
    const isUnfit =
      rank === 'barred' || isDrained(workload?.drainOf?.(node)) || deps.hasDiskFault?.(node)
    if (isUnfit || isClient(deps, node) || !isReachable(deps, node)) return []
    return {
      node,
      replicasMax: Number(details?.['replicas']?.[0]),
      memoryBytesMax: Number(details?.['memoryBytes']?.[0]),
      isLastResort: rank === 'unproven',
    }
  })
}
