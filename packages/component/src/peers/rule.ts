import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { ForbiddenError } from '../errors.ts'
import type { NodeContext } from '../node-context.ts'

export type Callers = 'members' | 'full-nodes'

/** What every exchange between nodes declares. */
export interface PeerRule {
  /** Its name on the wire, which is unique in a node. */
  readonly name: string
  /** What a caller can do with it, in words that follow "may": `read the history`. */
  readonly summary: string
  /** Who may use it. No revoked node may. */
  readonly callers: Callers
}

export type PeerDeps = Pick<NodeContext, 'membership' | 'audit' | 'auditRefusal'>

export function isAllowed({ membership }: PeerDeps, callers: Callers, node: NodeId): boolean {
  if (membership.state?.isNodeRevoked(publicKeyOf(node))) return false
  return callers === 'members' || membership.status().network?.authorities.includes(node) === true
}

/** Returns the error for a caller whom the rule refuses, after that has been audited. */
export function refusalOf(deps: PeerDeps, rule: PeerRule, from: NodeId): Error | undefined {
  if (isAllowed(deps, rule.callers, from)) return undefined
  const who = rule.callers === 'members' ? 'members' : 'full nodes'
  const error = new ForbiddenError(`only ${who} may ${rule.summary}`)
  const entry = { event: eventOf(rule), node: from, reason: `refused: ${error.message}` }
  if (deps.auditRefusal) deps.auditRefusal(from, entry)
  else deps.audit.append(entry)
  return error
}

export function eventOf({ name }: PeerRule): string {
  return `peer:${name.replace(/\/.*/, '')}`
}
