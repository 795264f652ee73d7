/** The first rule of `drill week`: no acknowledged row is lost, unless the owner was told so. */

/** A time of which the network has said that it drops the data, in milliseconds since 1970. */
export interface AnnouncedLoss {
  readonly since: number
  readonly until: number
}

export interface RowAudit {
  /** How many rows are gone as announced. */
  readonly dropped: number
  /** The other rows that are gone, with the times of their acknowledgement. */
  readonly lost: readonly { readonly row: number; readonly at: number }[]
}

/** The rows that the database has acknowledged, and must still have. */
export class RowLedger {
  readonly #times = new Map<number, number>()
  #acknowledged = 0

  get acknowledged(): number {
    return this.#acknowledged
  }

  acknowledge(row: number, at: number): void {
    this.#times.set(row, at)
    this.#acknowledged++
  }

  /**
   * Compares the ledger with the database, and forgets the rows that are gone.
   * @param readAt - when the reading began. Later rows are not expected in it.
   */
  audit(present: ReadonlySet<number>, readAt: number, loss?: AnnouncedLoss): RowAudit {
    const gone = [...this.#times].filter(([row, at]) => at < readAt && !present.has(row))
    for (const [row] of gone) this.#times.delete(row)
    const lost = gone
      .filter(([, at]) => loss === undefined || at < loss.since || at > loss.until)
      .map(([row, at]) => ({ row, at }))
    return { dropped: gone.length - lost.length, lost }
  }
}
