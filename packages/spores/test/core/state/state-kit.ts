/** A state with its log, and shorthands for operations. */
import type { KeyRange, Mutation, NodeId } from '@mycelium/interface'
import type { ChangeBatch, Command, Operation } from '../../../src/core/protocol/model.ts'
import { PrimaryState, type PrimaryStateInit } from '../../../src/core/state/primary-state.ts'
import { encodeCommand } from '../../../src/wire.ts'

export const ALL: KeyRange = { prefix: '' }
/** The default requester. */
export const NODE = 'node' as NodeId
/** Returns `length` equal bytes. */
export const bytes = (length: number, fill = 0): Uint8Array => new Uint8Array(length).fill(fill)
export const put = (key: string, value = bytes(0), leaseId?: bigint): Mutation => {
  return { type: 'put', key, value, ...(leaseId !== undefined && { leaseId }) }
}
export const remove = (range: KeyRange): Mutation => ({ type: 'delete', range })
export const transact = (...success: Mutation[]): Operation => {
  return { type: 'transact', transaction: { compare: [], success } }
}

/** A state and the log that it follows. */
export class Kit {
  readonly state: PrimaryState
  readonly revised: ChangeBatch[] = []
  #index = 0
  readonly #sessions = new Map<NodeId, { readonly id: number; sequence: number }>()

  constructor(init: PrimaryStateInit = {}) {
    this.state = new PrimaryState({ revised: (batch) => this.revised.push(batch), ...init })
  }

  apply(command: Command): ReturnType<PrimaryState['apply']> {
    return this.state.apply({ index: ++this.#index, data: encodeCommand(command) })
  }

  /** Applies an operation of the leader itself. */
  do(operation: Operation): unknown {
    const result = this.apply({ type: 'server', operation })
    return result.type === 'result' ? result.result : result
  }

  /** Applies an operation of a client. */
  ask(operation: Operation, node = NODE): unknown {
    let session = this.#sessions.get(node)
    if (session === undefined) {
      const opened = this.apply({ type: 'open-session', node }) as { readonly session: number }
      session = { id: opened.session, sequence: 0 }
      this.#sessions.set(node, session)
    }
    const sequence = ++session.sequence
    const at = { node, session: session.id, sequence, answeredBelow: sequence }
    const result = this.apply({ type: 'client', ...at, operation })
    return result.type === 'result' ? result.result : result
  }

  grant(): bigint {
    const result = this.do({ type: 'grant', ttlMs: 1_000 }) as { readonly leaseId: bigint }
    return result.leaseId
  }

  get keys(): readonly string[] {
    return this.state.range(ALL, { limit: Infinity }).items.map(({ key }) => key)
  }
}
