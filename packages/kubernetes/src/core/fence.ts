/** Decides what happens to the Node and the pods of a machine that is known to have stopped. */
import type { Resource } from './objects.ts'

interface Taint {
  readonly key?: string
  readonly value?: string
  readonly effect?: string
}

export interface Node extends Resource {
  readonly spec?: { readonly taints?: readonly Taint[] }
}

export interface BoundPod extends Resource {
  readonly spec?: {
    readonly tolerations?: readonly (Taint & {
      readonly operator?: string
      readonly tolerationSeconds?: number
    })[]
  }
  readonly status?: { readonly phase?: string }
}

/** Kubernetes' taint for a node that is shut down. The value tells ours from an administrator's. */
const FENCED = { key: 'node.kubernetes.io/out-of-service', value: 'fenced', effect: 'NoExecute' }

/**
 * Returns a machine's two lease names. It may run pods while it holds either, so whoever holds both
 * knows that it runs none. With two, a restarted daemon need not wait for its earlier lease to
 * expire.
 */
export function leasesOf(node: string): readonly string[] {
  return ['a', 'b'].map((which) => `kubernetes/machine/${node}/${which}`)
}

/** Returns the taints that a Node should have, or undefined if it has them already. */
export function taintsAfter({ spec }: Node, isFenced: boolean): readonly Taint[] | undefined {
  const { taints = [] } = spec ?? {}
  const there = taints.find(({ key, effect }) => key === FENCED.key && effect === FENCED.effect)
  if (isFenced) return there ? undefined : [...taints, FENCED]
  return there?.value === FENCED.value ? taints.filter((one) => one !== there) : undefined
}

/**
 * True if a pod is terminating or does not tolerate the taint. Kubernetes would evict it a minute
 * later.
 */
export function isToMove({ metadata, spec, status }: BoundPod): boolean {
  if (metadata.deletionTimestamp !== undefined) return true
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return false
  return !spec?.tolerations?.some(
    ({ key, effect, operator, value }) =>
      (!key || key === FENCED.key) &&
      (!effect || effect === FENCED.effect) &&
      (operator === 'Exists' || value === FENCED.value),
  )
}
