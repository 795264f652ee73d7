/** Validates approvals. Each signature is checked once, and only when it is needed. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import type { Hash } from '../wire.ts'
import type { Ledger } from './ledger.ts'
import { APPROVAL, type Approval, type Opinion } from './messages.ts'
import { isSigned } from './signed.ts'

/**
 * How many early opinions are kept per member: twice the messages that cover all of one proposer's
 * pending changes.
 */
const EARLY_MAX = 16

export class Approvals {
  readonly #crypto: Crypto
  readonly #ledger: Ledger
  readonly #validity = new WeakMap<Approval, boolean>()
  /** Each member's latest opinions that arrived before their change. */
  readonly early: Map<NodeId, readonly Opinion[]> = new Map()

  constructor(crypto: Crypto, ledger: Ledger) {
    this.#crypto = crypto
    this.#ledger = ledger
  }

  keepEarly(from: NodeId, opinion: Opinion): void {
    this.early.set(from, [...(this.early.get(from) ?? []), opinion].slice(-EARLY_MAX))
  }

  /** Marks this node's own approval as valid without checking it. */
  believe(approval: Approval): void {
    this.#validity.set(approval, true)
  }

  counts(approval: Approval): boolean {
    const { members, roster } = this.#ledger
    if (approval.body.log !== roster.log || !members.includes(approval.signer)) return false
    const isValid = this.#validity.get(approval) ?? isSigned(this.#crypto, APPROVAL, approval)
    this.#validity.set(approval, isValid)
    return isValid
  }

  /** Returns a lookup from a change's id to its valid approvals among these, one per member. */
  index(approvals: readonly Approval[]): (id: Hash) => Approval[] {
    let byId: Map<Hash, Map<NodeId, Approval>> | undefined
    return (id) => {
      byId ??= groupById(approvals)
      return [...(byId.get(id)?.values() ?? [])].filter((approval) => this.counts(approval))
    }
  }
}

function groupById(approvals: readonly Approval[]): Map<Hash, Map<NodeId, Approval>> {
  const byId = new Map<Hash, Map<NodeId, Approval>>()
  for (const approval of approvals) {
    for (const id of approval.body.ids) {
      byId.set(id, (byId.get(id) ?? new Map<NodeId, Approval>()).set(approval.signer, approval))
    }
  }
  return byId
}
