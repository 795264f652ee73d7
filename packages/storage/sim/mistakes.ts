/**
 * Known bugs, each injected by patching a core's source text, because the cores have no switches.
 */
export interface Mistake {
  /** The name starts with the number of the invariant that the bug breaks. */
  readonly name: string
  readonly file: string
  readonly right: string
  readonly wrong: string
  /** The seed that finds a rare bug. The search for it starts there. */
  readonly firstSeed: number
}

function mistake(name: string, file: string, right: string, wrong: string, firstSeed = 1): Mistake {
  return { name, file, right, wrong, firstSeed }
}

export const MISTAKES: readonly Mistake[] = [
  mistake('1: a write is answered when sent', 'owner/owner', 'this.#applied >= sequence', 'true'),
  mistake('1: writes pass a comparison', 'owner/equalize', 'state.held.add(range)', ''),
  mistake(
    '1: marks go while a copy is away',
    'owner/unmark',
    'sessions.length < state.peers.size',
    'false',
    14,
  ),
  mistake('1: a new disk is taken for the old', 'replica', 'disk !== hello.disk', 'false'),
  mistake(
    '1: marks of a deputy are forgotten',
    'replica',
    "recalled.type === 'marked'",
    'false',
    12,
  ),
  mistake(
    '2: a loan outlasts the next request',
    'replica',
    "yield* this.#ask({ type: 'recall' })",
    'DONE',
  ),
  mistake(
    '3: a delegation leaves a copy out',
    'owner/delegation',
    'isSteady ?',
    "state.sessions('current').length > 0 ?",
    56,
  ),
  mistake(
    '3: what a deputy sent counts as done',
    'owner/delegation',
    'before + copy.applied',
    'state.log.last',
  ),
  mistake(
    '5: what a deputy wrote counts as flushed',
    'owner/delegation',
    'copy.durable',
    'copy.applied',
  ),
  mistake(
    '7: the log of a deputy is dropped',
    'owner/delegation',
    'state.log.add(change)',
    'state.log.forgetUpTo(state.log.add(change))',
  ),
  mistake('2: any epoch is greeted', 'replica', 'if (this.#isOutdated(hello))', 'if (false)'),
  mistake('2: the promise is not durable', 'replica', 'epoch === promised', 'true'),
  mistake(
    '3: answered before the record is',
    'owner/owner-state',
    'copyOn(this.record, node)',
    'copyOn(this.proposed ?? this.record, node)',
  ),
  mistake('4: a failover compares nothing', 'owner/failover', 'sources.length > 1', 'false'),
  mistake('5: a flush is ignored', 'replica', "yield* this.#ask({ type: 'flush' })", 'DONE'),
  mistake(
    '5: a failed flush is tried again',
    'replica',
    "if (result.type === 'done') return result",
    "return result.type === 'done' ? result : yield* this.#flush(job)",
  ),
  mistake('6: a reboot goes unnoticed', 'owner/failover', '?.boot === boot', ''),
  mistake(
    '7: nothing is sent again after a reboot',
    'owner/replica-lifecycle',
    'session.boot !== peer.boot',
    'false',
  ),
  mistake(
    '7: answered writes are forgotten',
    'owner/owner',
    'forgetUpTo(this.#durable)',
    'forgetUpTo(this.#applied)',
    10,
  ),
  mistake(
    '8: overlapping writes race',
    'replica',
    'isWriting(later) || isWriting(earlier)',
    'isWriting(later) !== isWriting(earlier)',
  ),
  mistake(
    '9: the last copy is given up',
    'owner/next-record',
    'survivors.length < record.copiesMin',
    'false',
  ),
  mistake(
    '10: a joining copy takes a snapshot',
    'owner/snapshot',
    "takers = state.sessions('current')",
    "takers = state.sessions('joining', 'current')",
  ),
  mistake(
    '10: a snapshot is sent again after later writes',
    'owner/snapshot',
    'const nodes = takers',
    `for (const { node } of takers.filter((one) => one.isEnded)) {
      const next = () => state.sessions('current').find((one) => one.node === node)
      yield () => next() !== undefined
      yield* next().ask({ type: 'snapshot', snapshot })
    }
    const nodes = takers`,
  ),
  mistake('10: writes pass a snapshot', 'replica', "  'snapshot',\n])", '])'),
  mistake(
    '10: a snapshot is not flushed',
    'replica',
    'flushed = yield* this.#flush(job)',
    'flushed = DONE',
  ),
]
