import type { NodeId, UnixMs } from '@mycelium/interface'

/**
 * An event for the audit log. Overlong strings are truncated with an ellipsis, because some come
 * from unauthenticated peers.
 */
export interface AuditEntry {
  /**
   * The event name, such as `member:admitted`: 1..64 of `[a-z0-9:-]`, not starting with `audit:`.
   */
  readonly event: string
  /** The node concerned, at most 128 characters. */
  readonly node?: NodeId
  /** The peer's address, at most 256 characters. */
  readonly address?: string
  /** The cause of the event, at most 256 characters. */
  readonly reason?: string
  /**
   * Up to 16 extra fields. Names have 1..64 characters; values are safe integers or strings of at
   * most 256.
   */
  readonly detail?: Readonly<Record<string, string | number>>
  /**
   * True if an unauthenticated peer caused the event. Such entries are merged by event, reason and
   * address into one per 10 s, with a count, so that outsiders cannot flood the log.
   */
  readonly isStranger?: boolean
}

/** A destination for audit entries. It never blocks, and never fails because of the disk. */
export interface AuditSink {
  /** @throws {RangeError} the entry is invalid, which is a bug in the caller */
  append(entry: AuditEntry): void
}

/** An entry as stored in the log. */
export interface AuditRecord {
  /** The sequence number, starting at 1. */
  readonly number: number
  readonly at: UnixMs
  readonly event: string
  readonly node?: NodeId
  readonly address?: string
  readonly reason?: string
  readonly detail?: Readonly<Record<string, string | number>>
  /** The number of merged events. Absent for a single event. */
  readonly count?: number
  /** True if the node signed this entry, which covers all earlier ones. */
  readonly isSigned: boolean
}
