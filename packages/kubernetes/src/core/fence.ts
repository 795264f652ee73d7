/** What becomes of the Node and the pods of a machine that has surely stopped. */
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

/** Kubernetes' own for a node that is shut down. The value tells ours from an administrator's. */
const FENCED = { key: 'node.kubernetes.io/out-of-service', value: 'fenced', effect: 'NoExecute' }

/**
 * A machine may run pods while it holds one of these; who holds both knows that it runs none. There
 * are two so that a daemon that starts again need not wait until its earlier lease has run out.
 */
export function leasesOf(node: string): readonly string[] {
  return ['a', 'b'].map((which) => `kubernetes/machine/${node}/${which}`)
}

/** The taints that it is to have; nothing where it has them. */
export function taintsAfter({ spec }: Node, isFenced: boolean): readonly Taint[] | undefined {
  const { taints = [] } = spec ?? {}
  const there = taints.find(({ key, effect }) => key === FENCED.key && effect === FENCED.effect)
  if (isFenced) return there ? undefined : [...taints, FENCED]
  return there?.value === FENCED.value ? taints.filter((one) => one !== there) : undefined
}

/** As Kubernetes would find a minute later: all that do not tolerate the taint, or are ending. */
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
