import type { EntryId } from './types.ts'

/** The state that a group replicates. All methods are synchronous. */
export interface StateMachine<Result> {
  /**
   * Applies a committed entry. It is called once for each non-empty entry, in log order, and must
   * be deterministic. If it throws, the member fails. `data` never changes and may be kept.
   */
  apply(entry: EntryId & { readonly data: Uint8Array }): Result
  /**
   * Serializes the current state for {@link restore}, in any number of parts. The first part is
   * read at once, so a generator can pin the state before it yields. The rest are read while later
   * entries are applied, so no full copy should be needed. Several captures may be in progress: one
   * for the disk and a few for lagging followers. The iterator may be closed early (`return`).
   */
  capture(): Iterable<Uint8Array>
  /** Replaces the state with one captured after entry `id`. Empty data means the initial state. */
  restore(data: Uint8Array, id: EntryId): void
}
