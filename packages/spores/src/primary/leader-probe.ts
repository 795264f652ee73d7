/**
 * Finds out whether the leader lets clients change the store's own keys, as releases up to 0.1 do.
 * It asks for such a change in a session that does not exist. A newer leader denies that, and an
 * older one finds the session missing, so nothing is changed either way.
 */
import type { NodeId } from '@mycelium/interface'
import { LEASES_OPENED_KEY } from '../constants.ts'
import type { WritePolicy } from '../core/server/allowed-operation.ts'
import type { Operation, PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'

const OPERATION: Operation = {
  type: 'transact',
  transaction: {
    compare: [{ key: LEASES_OPENED_KEY, modRevision: 1n }],
    success: [{ type: 'delete', range: { key: `${LEASES_OPENED_KEY}-probe` } }],
  },
}
const REQUEST: PrimaryRequest = {
  type: 'execute',
  session: Number.MAX_SAFE_INTEGER,
  sequence: 1,
  answeredBelow: 1,
  operation: OPERATION,
}

export interface LeaderProbeDeps {
  readonly self: NodeId
  readonly policy: WritePolicy
  /** Resolves to no answers if the node does not respond. */
  ask(node: NodeId, requests: readonly PrimaryRequest[]): Promise<readonly PrimaryAnswer[]>
}

export class LeaderProbe {
  readonly #deps: LeaderProbeDeps
  #last: { readonly leader: NodeId; readonly term: number; isOpen: boolean } | undefined

  constructor(deps: LeaderProbeDeps) {
    this.#deps = deps
  }

  /** Asks each leader once in its term. It asks none if the policy protects those keys anyway. */
  async check(leader: NodeId | undefined, term: number): Promise<void> {
    const { self, policy, ask } = this.#deps
    if (leader === undefined || leader === self) return
    if (leader === this.#last?.leader && term === this.#last.term) return
    if (policy.refusal(self, OPERATION) !== undefined) return
    const [answer] = await ask(leader, [REQUEST])
    const isDenied = answer?.type === 'failed' && answer.why.code === 'denied'
    if (isDenied || answer?.type === 'result') this.#last = { leader, term, isOpen: !isDenied }
  }

  /** Returns a warning for people, if this leader was found to protect nothing. */
  warningOf(leader: NodeId | undefined): string | undefined {
    if (this.#last?.isOpen !== true || this.#last.leader !== leader) return undefined
    return `the leader ${leader} lets clients change the store's own keys: upgrade it`
  }
}
