/** Restricts individual authorities in a network whose members decide by quorum. */
import type { NodeId } from '@mycelium/interface'
import { areEqual } from '../wire.ts'
import { hexOf } from './authority-rules.ts'
import { isSclerotium } from './certificate.ts'
import { decodeEnvelope } from './envelope.ts'
import { nodeIdOf } from './ids.ts'
import { decodeKeyRotation } from './key-chain.ts'
import type { Certificate, Fact, Genesis, KeyRotation, Statement } from './model.ts'

/** A quorum policy: what the members have decided. Authorities may execute only this. */
export interface Mandate {
  /** The allowed members. Certificates of other nodes are refused. */
  readonly members: readonly NodeId[]
  /** The allowed acts ({@link permitOf}), oldest first. Other member and key facts do not count. */
  readonly permits: readonly string[]
}

/** A change to members or keys, in the fields that are known before its fact is issued. */
export type Act =
  | Extract<Statement, { kind: `authority-${string}` | 'node-revoked' | 'certificate-revoked' }>
  | ({ readonly kind: 'key-rotated' } & Pick<KeyRotation, 'newKey' | 'cause'>)
  | {
      readonly kind: 'isolation-rotated'
      readonly issuer: Uint8Array
      readonly isolationHash: Uint8Array
    }

/** Returns the string by which a mandate permits an act. */
export function permitOf(act: Act): string {
  switch (act.kind) {
    case 'authority-added':
      return `${act.kind} ${nodeIdOf(act.node)}`
    case 'authority-removed':
      return `${act.kind} ${nodeIdOf(act.node)} ${act.lastNumber}`
    case 'node-revoked':
      return `${act.kind} ${nodeIdOf(act.node)} ${act.reason}`
    case 'certificate-revoked':
      return `${act.kind} ${hexOf(act.serial)}`
    case 'key-rotated':
      return `${act.kind} ${hexOf(act.newKey)} ${act.cause}`
    case 'isolation-rotated':
      return `${act.kind} ${nodeIdOf(act.issuer)} ${hexOf(act.isolationHash)}`
  }
}

/** Returns the permit that a fact needs, or `undefined` if it needs none. */
export function permitFor({
  statement,
  issuer,
}: Pick<Fact, 'statement' | 'issuer'>): string | undefined {
  if (statement.kind === 'token-used' || statement.kind === 'token-revoked') return undefined
  if (statement.kind === 'isolation-rotated') return permitOf({ ...statement, issuer })
  if (statement.kind !== 'key-rotated') return permitOf(statement)
  return permitOf({ ...statement, ...decodeKeyRotation(decodeEnvelope(statement.rotation).body) })
}

/** Returns true if there is no mandate, or it permits the fact. */
export function allowsFact(
  mandate: Mandate | undefined,
  fact: Pick<Fact, 'statement' | 'issuer'>,
): boolean {
  if (mandate === undefined) return true
  const permit = permitFor(fact)
  return permit === undefined || mandate.permits.includes(permit)
}

/** Returns true if the mandate allows a certificate. A full node must have been admitted as one. */
export function allowsMember(
  { mandate, genesis }: { readonly mandate: Mandate | undefined; readonly genesis: Genesis },
  { subject, nodeType }: Pick<Certificate, 'subject' | 'nodeType'>,
): boolean {
  if (mandate === undefined) return true
  if (!mandate.members.includes(nodeIdOf(subject))) return false
  return (
    !isSclerotium(nodeType) ||
    genesis.genesisNodes.some((key) => areEqual(key, subject)) ||
    mandate.permits.includes(permitOf({ kind: 'authority-added', node: subject }))
  )
}
