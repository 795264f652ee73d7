/** Which approvals count. Each signature is checked once, and only if it is needed. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import type { Hash } from '../wire.ts'
import type { Ledger } from './ledger.ts'
import { APPROVAL, type Approval, type Opinion } from './messages.ts'
import { isSigned } from './signed.ts'

/** Twice the turns of all that one proposer can have open. */
const EARLY_MAX = 16

export class Approvals {
  readonly #crypto: Crypto
  readonly #ledger: Ledger
  readonly #validity = new WeakMap<Approval, boolean>()
  /** The last opinions of each member that came before their change. */
  readonly early: Map<NodeId, readonly Opinion[]> = new Map()

  constructor(crypto: Crypto, ledger: Ledger) {
    this.#crypto = crypto
    this.#ledger = ledger
  }

  keepEarly(from: NodeId, opinion: Opinion): void {
    this.early.set(from, [...(this.early.get(from) ?? []), opinion].slice(-EARLY_MAX))
  }

  /** For the own. */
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

  /** Finds, for the id of a change, those of some approvals that count, one for each member. */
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
