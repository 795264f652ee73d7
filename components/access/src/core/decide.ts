import { type AccessRule, DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { type Grants, hasRole, NETWORK } from './grants.ts'

/** What is known of a command that a caller wants to run. */
export interface AccessRequest {
  readonly rule: AccessRule
  /** The namespace of its target. Without it, the role in any scope is enough. */
  readonly namespace?: string | undefined
  /** What the rule's `beyondNamespace` says of its input. */
  readonly beyond?: string | undefined
}

/** A refusal says what is lacking, such as `it needs admin in shop`. */
export type Decision =
  | { readonly isAllowed: true }
  | { readonly isAllowed: false; readonly lack: string }

/** Decides whether a caller with these grants may run a command. */
export function decide(
  grants: Grants,
  { rule: { role, on }, namespace, beyond }: AccessRequest,
): Decision {
  const unless = (isAllowed: boolean, lack: string): Decision =>
    isAllowed ? { isAllowed } : { isAllowed, lack }
  if (on === 'self') return { isAllowed: true }
  if (on === 'network')
    return unless(hasRole(grants, NETWORK, role), `it needs ${role} on the network`)
  if (namespace === undefined) {
    const isHeld = [...grants.keys()].some((scope) => hasRole(grants, scope, role))
    return unless(isHeld, `it needs ${role} in a namespace`)
  }
  if (namespace === NETWORK || !hasRole(grants, namespace, role))
    return { isAllowed: false, lack: `it needs ${role} in ${namespace}` }
  return unless(
    beyond === undefined || hasRole(grants, NETWORK, 'admin'),
    `${beyond} needs admin on the network`,
  )
}

/** Returns where a caller creates what names no namespace: in its only one, or in `default`. */
export function homeOf(grants: Grants): string {
  const [only, ...more] = [...grants].filter(
    ([scope, role]) => scope !== NETWORK && role === 'admin',
  )
  return only && more.length === 0 ? only[0] : DEFAULT_NAMESPACE
}
