import { isRevoked } from '@mycelium/identity'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { ForbiddenError } from '../errors.ts'
import type { NodeContext } from './node-context.ts'

export type Callers = 'members' | 'full-nodes'

/** What every exchange between nodes declares. */
export interface PeerRule {
  /** Its name on the wire, which is unique in a node. */
  readonly name: string
  /** What a caller can do with it, in words that follow "may": `read the history`. */
  readonly summary: string
  /** Who may use it. No revoked node may. */
  readonly callers: Callers
  /**
   * The message of a refusal.
   * @default `only CALLERS may SUMMARY`
   */
  readonly refusal?: string
}

/** The rule for a part of an exchange. */
export type PeerException = Omit<PeerRule, 'name'>

/**
 * An exchange that a component lists in `loadPeers`. For the protocol of a library it is a plain
 * object. Only the links between nodes then check the caller, so its `callers` are `members`.
 */
export interface PeerDeclaration {
  /** Whether its name is that of a transport, or the prefix of the purposes of channels. */
  readonly carrier: 'transport' | 'channel'
  readonly spec: PeerRule & { readonly exceptions?: readonly PeerException[] }
}

export type TransportLimits = Parameters<NodeContext['transport']>[1]

export interface TransportDeps {
  readonly transport: (name: string, limits?: TransportLimits) => MessageTransport
}

export type PeerDeps = Pick<NodeContext, 'membership' | 'audit' | 'auditRefusal'>

export function isAllowed({ membership }: PeerDeps, callers: Callers, node: NodeId): boolean {
  if (isRevoked(membership, node)) return false
  return callers === 'members' || membership.status().network?.authorities.includes(node) === true
}

/** Returns the error for a caller whom the rule refuses, after that has been audited. */
export function refusalOf(deps: PeerDeps, rule: PeerRule, from: NodeId): Error | undefined {
  if (isAllowed(deps, rule.callers, from)) return undefined
  const who = rule.callers === 'members' ? 'members' : 'full nodes'
  const error = new ForbiddenError(rule.refusal ?? `only ${who} may ${rule.summary}`)
  const entry = { event: eventOf(rule), node: from, reason: `refused: ${error.message}` }
  if (deps.auditRefusal) deps.auditRefusal(from, entry)
  else deps.audit.append(entry)
  return error
}

export function eventOf({ name }: PeerRule): string {
  return `peer:${name.replace(/\/.*/, '')}`
}
