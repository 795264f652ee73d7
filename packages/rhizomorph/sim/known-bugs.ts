/**
 * Plausible bugs in the session. Each is injected alone, and the simulation must find it. Unit
 * tests cover bugs that cost only time or need a Byzantine peer.
 */
export interface KnownBug {
  readonly name: string
  /** The path below `src/`. */
  readonly file: string
  /** The correct text, which must occur exactly once. */
  readonly right: string
  readonly wrong: string
  /** A seed that finds the bug. */
  readonly seed: number
}

const LIFECYCLE = 'core/session-lifecycle.ts'
const SESSION = 'core/session.ts'
const ENDS = 'core/session-ends.ts'
const LINKS = 'core/link-set.ts'
const LINK = 'core/session-link.ts'
const OUTGOING = 'core/outgoing-lane.ts'
const INCOMING = 'core/incoming-lane.ts'

export const KNOWN_BUGS: readonly KnownBug[] = [
  {
    name: 'what was under way over a lost link is not sent again',
    seed: 2,
    file: LIFECYCLE,
    right: 'for (const fragment of link.underWay()) lanes.lost(fragment)',
    wrong: '',
  },
  {
    name: 'what was under way over a link that stands still is not moved',
    seed: 2,
    file: LIFECYCLE,
    right: 'for (const fragment of link.stall()) this.#parts.lanes.lost(fragment)',
    wrong: 'link.stall()',
  },
  {
    name: 'what is sent after a stall counts as moved too',
    seed: 19,
    file: LINK,
    right: 'this.#movedCount = Math.max(0, this.#movedCount - count)',
    wrong: '',
  },
  {
    name: 'a fragment counts as arrived with its first byte',
    seed: 3,
    file: LINK,
    right: 'if (this.#arrivedWholeBytes + fragment.size > bytes) break',
    wrong: 'if (this.#arrivedWholeBytes >= bytes) break',
  },
  {
    name: 'progress of a link is not counted',
    seed: 2,
    file: SESSION,
    right: 'for (const fragment of link.arrived(frame.linkBytes, now, this.#links.delayMs > 0))',
    wrong: 'for (const fragment of [])',
  },
  {
    name: 'credit always waits for the next acknowledgment',
    seed: 1,
    file: SESSION,
    right: 'this.#reports.owesState ||= this.#lanes.mayBlockPeer(input.priority)',
    wrong: '',
  },
  {
    name: 'the end is told before the last message',
    seed: 2,
    file: ENDS,
    right: 'if (control < totals.control || bulk < totals.bulk) return false',
    wrong: '',
  },
  {
    name: 'an end that may be lost is not said again',
    seed: 6,
    file: ENDS,
    right: '(repeats && this.#isEnding && !this.#peerKnowsEnd)',
    wrong: 'false',
  },
  {
    name: 'the end counts messages that were handed out, not those accepted',
    seed: 2,
    file: OUTGOING,
    right: 'return this.#nextSequence + this.#accepted.length',
    wrong: 'return this.#nextSequence',
  },
  {
    name: 'a message is begun without credit',
    seed: 4,
    file: OUTGOING,
    right: 'const usedBytes = this.#begunBytes - this.#peerConsumedBytes',
    wrong: 'const usedBytes = this.#acknowledgedBytes - this.#peerConsumedBytes',
  },
  {
    name: 'what has arrived meanwhile goes again',
    seed: 1,
    file: OUTGOING,
    right: 'if (this.isOpen(again)) return again',
    wrong: 'return again',
  },
  {
    name: 'a duplicate of a delivered message begins another',
    seed: 1,
    file: INCOMING,
    right: 'if (sequence >= this.#delivered) this.#fill',
    wrong: 'this.#fill',
  },
  {
    name: 'a duplicate of a fragment counts as one more',
    seed: 2,
    file: INCOMING,
    right: 'if (partial.there[fragment] === 1) return',
    wrong: '',
  },
  {
    name: 'a fragment that has come in part counts as whole',
    seed: 1,
    file: INCOMING,
    right: 'if (!isWhole) return',
    wrong: '',
  },
  {
    name: 'a message that is whole is delivered before those that are missing',
    seed: 1,
    file: INCOMING,
    right: 'const partial = this.#partials.get(this.#delivered)',
    wrong: 'const partial = [...this.#partials.values()].find(({ missing }) => missing === 0)',
  },
  {
    name: 'the loss of one link beside others suspends',
    seed: 1,
    file: LINKS,
    right: 'isLast: this.#ready.length === 0',
    wrong: 'isLast: true',
  },
  {
    name: 'a close that may be lost is not said again',
    seed: 23,
    file: ENDS,
    right: '(repeats && this.#isClosing)',
    wrong: 'false',
  },
  {
    name: 'nothing heard counts',
    seed: 2,
    file: SESSION,
    right: 'link.heard(now)\n    if (link.phase',
    wrong: 'if (link.phase',
  },
  {
    name: 'a late connection replaces a newer one',
    seed: 2,
    file: LINKS,
    right: 'if (attempt <= (this.#attempts.get(path) ?? 0)) return false',
    wrong: '',
  },
  {
    name: 'attempts are compared across paths',
    seed: 1,
    file: LINKS,
    right: 'this.#attempts.get(path) ?? 0',
    wrong: 'Math.max(0, ...this.#attempts.values())',
  },
  {
    name: 'what is late goes again and again',
    seed: 1,
    file: OUTGOING,
    right: 'ACKNOWLEDGED | WAITS_AGAIN | RESCUED)) return false',
    wrong: 'ACKNOWLEDGED | WAITS_AGAIN)) return false',
  },
]
