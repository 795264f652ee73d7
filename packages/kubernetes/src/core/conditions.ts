/** Computes the `Ready` condition of a custom resource. */
import type { KubernetesObject } from './objects.ts'

export interface Verdict {
  /** The condition's reason. Only `Available` means ready. */
  readonly reason: string
  readonly message: string
}

interface Condition extends Verdict {
  readonly type: string
  readonly status: string
  readonly lastTransitionTime: string
}

/** An object whose status has conditions. */
export interface WithConditions extends KubernetesObject {
  readonly status?: {
    readonly observedGeneration?: number
    readonly conditions?: readonly Condition[]
  }
}

/** Returns the status to write, or undefined if it is up to date. */
export function statusAfter(
  { metadata, status: before }: WithConditions,
  { reason, message }: Verdict,
  unixMs: number,
): WithConditions['status'] {
  const { generation: observedGeneration = 0 } = metadata
  const was = before?.conditions?.find(({ type }) => type === 'Ready')
  const isSaid = was?.reason === reason && was.message === message
  if (isSaid && before?.observedGeneration === observedGeneration) return undefined
  const status = reason === 'Available' ? 'True' : 'False'
  const now = new Date(unixMs).toISOString().replace(/\.\d+/, '')
  const lastTransitionTime = was?.status === status ? was.lastTransitionTime : now
  const conditions = [{ type: 'Ready', status, reason, message, lastTransitionTime }]
  return { observedGeneration, conditions }
}
