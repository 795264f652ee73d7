/**
 * The decisions that approve a release or a component. Each is a policy whose value is the
 * archive's id, so that released versions can decode and apply it.
 */
import type { ApprovalSubject } from '@mycelium/component'

/** How many component names may have an approval. A genesis holds at most 256 policies. */
export const COMPONENT_NAMES_MAX = 128

const RELEASE = 'archive.release'
const COMPONENT = /^archive\.component\.([a-z][a-z0-9-]{0,31})$/
const ID = /^[0-9a-f]{64}$/

interface PolicyMotion {
  readonly type: 'policy'
  readonly name: string
  readonly value: string
}

type Policies = readonly (readonly [name: string, value: string])[]

export const approvalMotionOf = ({ kind, name, id }: ApprovalSubject): PolicyMotion => ({
  type: 'policy',
  name: kind === 'release' ? RELEASE : `archive.component.${name}`,
  value: id.toLowerCase(),
})

/** Formats an approval as it is typed after `mycelium propose`. Other policies give `undefined`. */
export function describeApproval({ name, value }: PolicyMotion): string | undefined {
  if (!ID.test(value)) return undefined
  const component = COMPONENT.exec(name)?.[1]
  if (component !== undefined) return `component ${component} ${value}`
  return name === RELEASE ? `upgrade ${value}` : undefined
}

export function objectionToApproval(
  { name }: PolicyMotion,
  policies: Policies,
): string | undefined {
  const others = policies.filter(([one]) => one !== name && COMPONENT.test(one))
  if (name === RELEASE || others.length < COMPONENT_NAMES_MAX) return undefined
  return `components of ${COMPONENT_NAMES_MAX} names are approved, which is the most`
}

/**
 * Returns whether a decision approves an archive. The policies hold only the newest approval. The
 * earlier ones count too, because their archives run until the newest has replaced them.
 */
export function isApproved(
  subject: ApprovalSubject,
  policies: Policies,
  decided: readonly { readonly what: string }[],
): boolean {
  const motion = approvalMotionOf(subject)
  const approval = describeApproval(motion)
  return (
    policies.some(([name, value]) => name === motion.name && value === motion.value) ||
    decided.some(({ what }) => what === approval)
  )
}
