import { hash } from 'node:crypto'
import type { KeySpace, SpaceReadOptions, StepResult } from '@mycelium/spores'
import type { Header } from './messages.ts'
import { refusal, rethrow } from './refusals.ts'

/** Derives the numeric id that etcd uses from a name: 48 bits of its hash. */
export function idOf(name: string): number {
  return hash('sha256', name, 'buffer').readUIntBE(0, 6)
}

/** Wraps a key space with etcd's errors and response headers. */
export class Store {
  readonly space: KeySpace
  readonly #cluster: number
  readonly #member: number

  constructor(space: KeySpace, names: { readonly cluster: string; readonly self: string }) {
    this.space = space
    this.#cluster = idOf(names.cluster)
    this.#member = idOf(names.self)
  }

  header(revision: number = this.space.view.revision): Header {
    const { term } = this.space.leadership
    return { cluster_id: this.#cluster, member_id: this.#member, revision, raft_term: term }
  }

  async execute(
    change: Parameters<KeySpace['execute']>[0],
    options?: SpaceReadOptions,
  ): Promise<StepResult> {
    const outcome = await this.space.execute(change, options).catch(rethrow)
    if (typeof outcome === 'string') throw refusal(outcome)
    return outcome
  }

  catchUp(options?: SpaceReadOptions): Promise<void> {
    return this.space.catchUp(options).catch(rethrow)
  }
}
