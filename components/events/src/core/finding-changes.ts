/** Turns the beginning and the end of the findings about the network into events. */
import type { NewEvent, StatusWarning } from '@mycelium/component/core'
import { DistinctKeys } from './distinct-keys.ts'
import { warningFinding } from './findings.ts'

interface Seen {
  /** The code of its kind. */
  readonly name: string
  readonly message: string
}

/** A change counts once two steps in a row have seen it, so that a short one makes no event. */
export class FindingChanges {
  readonly #keys = new DistinctKeys()
  #last = new Map<string, Seen>()
  /** The findings that have begun and not ended, by their keys. */
  readonly #open = new Map<string, Seen>()

  /** @param observer - the name of the node that gives the warnings */
  step(warnings: readonly StatusWarning[], observer: string): NewEvent[] {
    // Each machine records its own faults, and a changed address has an event of its own.
    const ofNetwork = warnings.filter(
      ({ name, node, isAdvice }) => node === undefined && !isAdvice && name !== 'address-changed',
    )
    const found = ofNetwork.map((one) => ({ ...warningFinding(one, observer), name: one.name }))
    const present = new Map<string, Seen>(this.#keys.assign(found).map((one) => [one.key, one]))
    const events: NewEvent[] = []
    for (const [key, { name, message }] of this.#open) {
      if (present.has(key) || this.#last.has(key)) continue
      this.#open.delete(key)
      const over = `A problem is over. It was: ${message}`
      events.push({ type: 'finding.ended', subject: name, message: over })
    }
    for (const [key, seen] of present) {
      if (this.#open.has(key) || !this.#last.has(key)) continue
      this.#open.set(key, seen)
      events.push({
        type: 'finding.begun',
        subject: seen.name,
        message: seen.message,
        isTrouble: true,
      })
    }
    this.#last = present
    return events
  }
}
