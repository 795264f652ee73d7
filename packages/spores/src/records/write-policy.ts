/**
 * Who may write where in the shared state. The leader enforces it before it proposes a write.
 *
 * | key                                 | who writes                    | signed                  |
 * | ----------------------------------- | ----------------------------- | ----------------------- |
 * | `kv/...`                            | every member                  | no: the connection is   |
 * | `nodes/<node>`                      | the node; authorities delete  | by the node             |
 * | `services/<service>/<node>/<name>`  | the node; authorities delete  | by the node             |
 * | `config/...`, `placement/...`       | authorities                   | by the authority        |
 * | `facts/<issuer>/<number>`           | every member, once            | the fact, by its issuer |
 * | `leases/...`, `members/...`         | the leader itself             | no                      |
 */
import {
  type Crypto,
  decodeEnvelope,
  decodeFact,
  type NetworkId,
  nodeIdOf,
  verifyEnvelope,
} from '@mycelium/identity'
import type { KeyRange, Mutation, NodeId } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import {
  CONFIG_PREFIX,
  FACTS_PREFIX,
  KV_PREFIX,
  NODES_PREFIX,
  PLACEMENT_PREFIX,
  SERVICES_PREFIX,
} from '../constants.ts'
import type { WritePolicy } from '../core/server/allowed-operation.ts'
import { SporesRecordError } from '../errors.ts'
import { readRecord } from './records.ts'

export interface WritePolicyDeps {
  readonly crypto: Pick<Crypto, 'verify'>
  readonly network: NetworkId
  /** Returns whether a node may admit and revoke members. */
  isAuthority(node: NodeId): boolean
  /** Returns whether a node's certificate allows it to be a replica. */
  mayKeep(node: NodeId): boolean
}

/** A policy that lets every connected peer write anywhere, be a replica and change the members. */
export const OPEN_POLICY: WritePolicy = Object.freeze({
  refusal: () => undefined,
  membersRefusal: () => undefined,
})

/**
 * Creates the policy of the table above. The state machine itself enforces who owns a TTL lease.
 */
export function createWritePolicy(deps: WritePolicyDeps): WritePolicy {
  checkFields('deps', deps, {
    crypto: ['verify'],
    network: 'string',
    isAuthority: 'function',
    mayKeep: 'function?',
  })
  return {
    refusal: (from, operation) => {
      if (operation.type === 'space' && !deps.mayKeep(from)) {
        return 'only nodes that may be replicas change key spaces'
      }
      if (operation.type !== 'transact') return undefined
      const { success, failure = [] } = operation.transaction
      for (const mutation of [...success, ...failure]) {
        const reason = refusalOf(deps, from, mutation)
        if (reason !== undefined) return reason
      }
      return undefined
    },
    membersRefusal: (from, { node }) =>
      from === node || deps.isAuthority(from) ? undefined : 'only authorities change members',
    mayKeep: (node) => deps.mayKeep(node),
  }
}

function refusalOf(deps: WritePolicyDeps, from: NodeId, mutation: Mutation): string | undefined {
  if (mutation.type === 'delete') return deleteRefusal(deps, from, mutation.range)
  const { key, value } = mutation
  if (key.startsWith(KV_PREFIX)) return undefined
  if (key.startsWith(FACTS_PREFIX)) return factRefusal(deps, key, value)
  if (key.startsWith(NODES_PREFIX) || key.startsWith(SERVICES_PREFIX)) {
    if (ownerOf(key) !== from) return `${key} belongs to another node`
    return recordRefusal(deps, from, key, value)
  }
  if (key.startsWith(CONFIG_PREFIX) || key.startsWith(PLACEMENT_PREFIX)) {
    if (!deps.isAuthority(from)) return `only authorities write ${key}`
    return recordRefusal(deps, from, key, value)
  }
  return `no client may write ${key}`
}

/** Returns the node that owns a node record or service record. */
function ownerOf(key: string): string | undefined {
  const parts = key.split('/')
  if (key.startsWith(NODES_PREFIX)) return parts.length === 2 ? parts[1] : undefined
  return parts.length === 4 ? parts[2] : undefined
}

function recordRefusal(
  { crypto, network }: WritePolicyDeps,
  from: NodeId,
  key: string,
  value: Uint8Array,
): string | undefined {
  try {
    const { writer } = readRecord(crypto, { network, key }, value)
    return writer === from ? undefined : `${key}: signed by another node`
  } catch (error) {
    if (error instanceof SporesRecordError) return error.message
    throw error
  }
}

/**
 * Checks only that the fact's issuer signed it. Readers judge its validity by the earlier facts.
 */
function factRefusal(
  { crypto, network }: WritePolicyDeps,
  key: string,
  value: Uint8Array,
): string | undefined {
  try {
    const envelope = decodeEnvelope(value)
    const fact = decodeFact(envelope.body)
    if (fact.network !== network) return `${key}: a fact of another network`
    const issuer = nodeIdOf(fact.issuer)
    if (key !== factKey(issuer, fact.number)) return `${key}: the fact belongs at another key`
    const signers = verifyEnvelope(crypto, 'fact', envelope)
    if (signers === undefined) return `${key}: not signed`
    // This keeps anyone from occupying the key of a fact that another node may issue later.
    const isByIssuer = signers.some((publicKey) => nodeIdOf(publicKey) === issuer)
    return isByIssuer ? undefined : `${key}: not signed by its issuer`
  } catch (error) {
    return `${key}: ${error instanceof Error ? error.message : 'it cannot be read'}`
  }
}

/** Returns the key of a fact. */
export function factKey(issuer: NodeId, number: number): string {
  checkType('issuer', issuer, 'string')
  checkType('number', number, 'number')
  return `${FACTS_PREFIX}${issuer}/${number}`
}

function deleteRefusal(deps: WritePolicyDeps, from: NodeId, range: KeyRange): string | undefined {
  if (isWithin(range, KV_PREFIX)) return undefined
  for (const prefix of [NODES_PREFIX, SERVICES_PREFIX, CONFIG_PREFIX, PLACEMENT_PREFIX]) {
    if (!isWithin(range, prefix)) continue
    if (deps.isAuthority(from)) return undefined
    const isOwn = 'key' in range && ownerOf(range.key) === from
    return isOwn ? undefined : 'only authorities delete what is not their own'
  }
  return 'no client may delete these keys'
}

function isWithin(range: KeyRange, prefix: string): boolean {
  if ('key' in range) return range.key.startsWith(prefix)
  if ('prefix' in range) return range.prefix.startsWith(prefix)
  return range.start.startsWith(prefix) && range.end.startsWith(prefix)
}
