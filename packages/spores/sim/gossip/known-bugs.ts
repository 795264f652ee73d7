/** Each bug breaks one rule of the gossip. */
import type { KnownBug } from '../known-bugs.ts'

const FOLDER = 'spores/src/core/discovery'
const CORE = `${FOLDER}/gossip-core.ts`

type Bug = readonly [name: string, right: string, wrong: string, file?: string]

const BUGS: readonly Bug[] = [
  ['a large network keeps the full mesh', 'const keep = this.#isPartial', 'const keep = false'],
  ['a stalled node makes up its ticks', 'this.#tickAt = now + TICK_MS', 'this.#tickAt += TICK_MS'],
  [
    'a node does not refute a claim',
    'return this.#signAbove(entry.version)',
    "return claim === 'away' ? undefined : this.#signAbove(entry.version)",
  ],
  ['nobody is asked to forward a ping', "action === 'ping' ? [] : this.#helpers()", '[]'],
  ['books are never compared', 'if (peer !== undefined) this.#send(', 'if (false) this.#send('],
  ['the label of a report is believed', ' || entry.version !== report.version', ''],
  ['a version far ahead is accepted', 'if (this.#isAhead(entry))', 'if (false)'],
  ['a revoked node is accepted', ' && this.#deps.isMember(entry.node)', ''],
  [
    'a seed file vouches for a node',
    "(entry, 'unconfirmed', isAbsent",
    "(entry, 'alive', isAbsent",
  ],
  [
    'only a broken link is suspicious',
    'quiet = before + 1',
    'quiet = before && before + 1',
    `${FOLDER}/failure-detector.ts`,
  ],
  [
    'a claim does not beat the entry of its version',
    "['unconfirmed', 'alive', 'away']",
    "['unconfirmed', 'away', 'alive']",
    `${FOLDER}/book.ts`,
  ],
  [
    'a restarted node trusts its clock',
    'Math.max(Math.floor(this.#time.unixMs), version + 1)',
    'Math.floor(this.#time.unixMs)',
  ],
  ['an isolated node believes its book', '=== SUSPECT_TICKS) this.#doubtAll()', '=== -1) {}'],
  [
    'a claim counts before it can be refuted',
    "isAlive ? 'alive' : stateAt(since, now)",
    'stateAt(since, now)',
    `${FOLDER}/node-states.ts`,
  ],
  ['a missed refutation is not asked for', ' || this.#states.isRefutationOverdue)', ')'],
  ['unreachable nodes are not dialled', ', ...found.retried]', ']'],
  ['a live node lets its entry expire', '>= REFRESH_MS)', '>= Infinity)'],
  ['old entries are kept', 'if (this.#isExpired(entry)) this.#forget', 'if (false) this.#forget'],
  [
    'an absent node never becomes offline',
    '>= OFFLINE_MS',
    '>= Infinity',
    `${FOLDER}/node-states.ts`,
  ],
]

export const GOSSIP_BUGS: readonly KnownBug[] = [
  ...BUGS.map(([name, right, wrong, file = CORE]): KnownBug => {
    return { name, right, wrong, file, seed: 1, simulation: 'gossip' }
  }),
  {
    name: 'only one hub is asked to forward a ping',
    seed: 1,
    file: CORE,
    right: 'return [...this.#hubs,',
    wrong: 'return [...this.#sample([...this.#hubs], 1),',
    simulation: 'gossip',
  },
  {
    name: 'a change is passed on to one peer per round',
    seed: 2,
    file: `${FOLDER}/gossip-model.ts`,
    right: 'FAN_OUT = 3',
    wrong: 'FAN_OUT = 1',
    simulation: 'gossip-scale',
  },
]
