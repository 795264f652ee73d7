/** Mistakes in the rules of seed files. The seed simulation must find each. */
import type { KnownBug } from '../known-bugs.ts'

const SCHEDULE = 'spores/src/core/discovery/seed-schedule.ts'
const JSON_FILE = 'spores/src/discovery/signed-json.ts'
const KEY_FILES = 'spores/src/discovery/key-files.ts'

const BUGS: readonly Omit<KnownBug, 'simulation'>[] = [
  {
    name: 'seed files are read only by a node that reaches nobody',
    seed: 1,
    file: 'spores/src/discovery/seed-loop.ts',
    right: "[...known].filter((node) => gossip.stateOf(node) !== 'alive')",
    wrong: "[...known].some((node) => gossip.stateOf(node) === 'alive') ? [] : [...known]",
  },
  {
    name: 'a changed seed file waits for the daily write',
    seed: 21,
    file: SCHEDULE,
    right: 'if (fingerprint !== this.#fingerprint)',
    wrong: 'if (this.#fingerprint === undefined)',
  },
  {
    name: 'a lost seed file is not written again',
    seed: 1,
    file: SCHEDULE,
    right: 'if (input.isOwnLost && !this.#isWriting)',
    wrong: 'if (false)',
  },
  {
    name: 'each revision causes a write of the seed files',
    seed: 1,
    file: 'spores/src/core/discovery/seed-plan.ts',
    right: '[path, state?.group,',
    wrong: '[path, state,',
  },
  {
    name: 'the signature of a seed file is not checked',
    seed: 6,
    file: JSON_FILE,
    right: "throw refusal('its signature is wrong')",
    wrong: '',
  },
  {
    name: 'a seed file of another network is accepted',
    seed: 5,
    file: JSON_FILE,
    right: 'if (network !== expected.network)',
    wrong: 'if (false)',
  },
  {
    name: 'a seed file from the future is accepted',
    seed: 7,
    file: JSON_FILE,
    right: 'if (sequence > expected.unixMs + SEQUENCE_AHEAD_MS_MAX)',
    wrong: 'if (false)',
  },
  {
    name: "any key may sign a node's seed file",
    seed: 22,
    file: 'spores/src/discovery/seed-wire.ts',
    right: 'if (writer !== node)',
    wrong: 'if (false)',
  },
  {
    name: 'a node with an old key replaces a newer key file',
    seed: 2,
    file: KEY_FILES,
    right: 'found < (recovery',
    wrong: 'found !== (recovery',
  },
  {
    name: 'a revoked node gets a key file',
    seed: 2,
    file: KEY_FILES,
    right: 'node !== self && !this.#isRevoked(node)',
    wrong: 'node !== self',
  },
]

export const SEED_BUGS: readonly KnownBug[] = BUGS.map((bug) => ({ ...bug, simulation: 'seeds' }))
