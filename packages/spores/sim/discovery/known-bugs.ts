/** Each bug breaks one timing rule or limit of discovery, of a probe, or of promotion. */
import type { KnownBug } from '../known-bugs.ts'

type Bug = readonly [name: string, right: string, wrong: string]

const CORE = 'spores/src/core/discovery'

function bugsIn(
  file: string,
  simulation: NonNullable<KnownBug['simulation']>,
  bugs: readonly Bug[],
): KnownBug[] {
  return bugs.map(([name, right, wrong]) => ({ name, right, wrong, file, seed: 1, simulation }))
}

export const DISCOVERY_BUGS: readonly KnownBug[] = [
  ...bugsIn('fabric/src/core/mdns-schedule.ts', 'fabric/mdns', [
    ['a connected node asks by mDNS every 10 s', 'ASK_IDLE_MS = 3_600_000', 'ASK_IDLE_MS = 10_000'],
    ['a connection cancels the first mDNS query', 'if (this.#hasMoved) return', ''],
    ['a node that loses all members does not ask', 'if (isConnected) return this', 'return this'],
    [
      'a node without members stops asking',
      'else this.#askAt = now +',
      'else this.#askAt = Infinity +',
    ],
    ['a connected node never asks again', 'now + ASK_IDLE_MS +', 'Infinity +'],
  ]),
  ...bugsIn('fabric/src/core/promotion.ts', 'fabric/promotion', [
    ['a promoted node has no margin', 'MARGIN = 1.25', 'MARGIN = 1'],
    ['a node is promoted within the margin', 'state.isPromoted && !isFirst', '!isFirst'],
    ['one measurement demotes a node', 'DOUBLINGS_MAX) : holdMs', 'DOUBLINGS_MAX) : 0'],
    [
      'a break does not restart the hold',
      'isPromoted ? undefined',
      'isPromoted ? state.opposedSince',
    ],
    ['a demotion does not lengthen the wait', 'wasStable ? 1 : demotions + 1', '0'],
  ]),
  ...bugsIn(`${CORE}/seed-schedule.ts`, 'discovery', [
    ['a change is written at once', 'WRITE_DELAY_MS = 5_000', 'WRITE_DELAY_MS = 0'],
    [
      'each change postpones the write',
      'Math.min(this.#writeAt, now + WRITE_DELAY_MS)',
      'now + WRITE_DELAY_MS',
    ],
    ['an unchanged seed file is never written again', 'now + REWRITE_MS', 'Infinity'],
    ['seed files are read at once', 'this.#readAt, now + PAUSE_MS_MIN', 'this.#readAt, now'],
    ['the pause between reads does not grow', 'doubled(this.#readPauseMs)', 'PAUSE_MS_MIN'],
    ['the pause between reads has no limit', 'Math.min(2 * pauseMs, PAUSE_MS_MAX)', '2 * pauseMs'],
    ['a new outage inherits the long pause', 'this.#readPauseMs = PAUSE_MS_MIN', ''],
    ['reads go on when all members are back', '=== 0) this.#readAt = Infinity', '=== 0) {}'],
  ]),
  ...bugsIn(`${CORE}/health-check.ts`, 'discovery', [
    ['one probe changes the health', '>= (hasPassed ? passAfter : failAfter)', '>= 1'],
    ['the thresholds are swapped', 'passAfter : failAfter', 'failAfter : passAfter'],
    [
      'contrary probes need not be in a row',
      '=== health) return { health, contraryCount: 0 }',
      '=== health) return state ?? { health, contraryCount: 0 }',
    ],
  ]),
  ...bugsIn(`${CORE}/gossip-core.ts`, 'discovery', [
    ['a comparison sends the whole book', '(hash === theirs[part] ? [] : part)', 'part'],
    [
      'a comparison sends back equal entries',
      'claimOf(report), row) < 0',
      'claimOf(report), row) <= 0',
    ],
    ['a comparison repairs only one book', 'this.#sendRows(to, missing)', ''],
  ]),
  ...bugsIn(`${CORE}/seed-plan.ts`, 'discovery', [
    ["a node's seed file names all nodes", 'ring.slice(0, SEED_PEERS_MAX)', 'ring'],
    ["a service's seed file names all nodes", 'service)).slice(0, SEED_PEERS_MAX)', 'service))'],
  ]),
  ...bugsIn(`${CORE}/state-position.ts`, 'discovery', [
    ['a restore compares only revisions', 'one.generation !== other.generation', 'false'],
    ['a restore compares only groups', 'one.revision > other.revision', 'false'],
    ['a restore objects to an equal state', 'revision > other', 'revision >= other'],
  ]),
  ...bugsIn('spores/src/discovery/entry-wire.ts', 'discovery', [
    ['an entry above 1 KiB is signed', 'if (bytes.length > ENTRY_BYTES_MAX) {', 'if (false) {'],
    ['an entry above 1 KiB is accepted', '> ENTRY_BYTES_MAX) throw', '> Infinity) throw'],
  ]),
  ...bugsIn('spores/src/discovery/seed-wire.ts', 'discovery', [
    ['a seed file above 64 KiB is accepted', 'bytesMax: SEED_FILE_BYTES_MAX', 'bytesMax: Infinity'],
    ['a seed file above 64 KiB is written', 'bytes.length <= SEED_FILE_BYTES_MAX', 'true'],
  ]),
  ...bugsIn('spores/src/component/gossip/store.ts', 'address-store', [
    ['each new address is written to disk', 'clock.now() + WRITE_INTERVAL_MS', 'clock.now()'],
    ['a small network always writes early', 'this.#earlyWritesLeft--', '{}'],
    ['a large network writes early', ' && this.#known.size < MESH_NODES_MAX', ''],
    [
      'each new address postpones the write',
      'Math.max(clock.now(), this.#writableAt)',
      'clock.now() + WRITE_INTERVAL_MS',
    ],
    ['addresses are not written at the end', 'if (this.#isDirty) this.#write()', ''],
  ]),
]
