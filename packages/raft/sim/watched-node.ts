/** A `RawNode` that reports every call to a watcher. */
import type { Random } from '@mycelium/interface'
import {
  type EntryId,
  type LogIndex,
  type Membership,
  type MembershipChange,
  MembershipChangeError,
  type Message,
  type Proposal,
  type RaftId,
  type RaftInit,
  RawNode,
  type Ready,
} from '../src/index.ts'

export interface Watcher {
  /** Called after each call that may change the state. */
  watch(node: RawNode): void
  /** Called when a read index is requested, locally or by another member. */
  asked(context: Uint8Array, node: RawNode): void
  /** Called before a `Ready` is executed. */
  ready(ready: Ready, node: RawNode): void
}

export class WatchedNode extends RawNode {
  readonly #watcher: Watcher

  constructor(
    id: RaftId,
    deps: { readonly random: Random; readonly watcher: Watcher },
    init: RaftInit,
  ) {
    super(id, deps, init)
    this.#watcher = deps.watcher
  }

  #watch(): void {
    this.#watcher.watch(this)
  }

  override tick(): void {
    super.tick()
    this.#watch()
  }

  override step(message: Message): void {
    if (message.type === 'read-index') this.#watcher.asked(message.context, this)
    super.step(message)
    this.#watch()
  }

  override campaign(): void {
    super.campaign()
    this.#watch()
  }

  override proposeAll(proposals: readonly Proposal[]): void {
    super.proposeAll(proposals)
    this.#watch()
  }

  override applyChange(entry: EntryId & { readonly change: MembershipChange }): Membership {
    this.#watch()
    try {
      const membership = super.applyChange(entry)
      this.#watch()
      return membership
    } catch (cause) {
      // A driver would skip it, but no correct leader appends such a change.
      if (!(cause instanceof MembershipChangeError)) throw cause
      throw new Error(`${this.id}: a committed change makes no sense: ${cause.message}`, { cause })
    }
  }

  override readIndex(context: Uint8Array): void {
    this.#watcher.asked(context, this)
    super.readIndex(context)
    this.#watch()
  }

  override persisted(number: number): void {
    super.persisted(number)
    this.#watch()
  }

  override applied(index: LogIndex): void {
    super.applied(index)
    this.#watch()
  }

  override ready(): Ready {
    const ready = super.ready()
    this.#watcher.ready(ready, this)
    return ready
  }
}
