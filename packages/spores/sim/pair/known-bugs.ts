/** Each bug breaks one rule of the witness voter. */
import type { KnownBug } from '../known-bugs.ts'

const VOTE = 'spores/src/core/witness/witness-vote.ts'
const VOTER = 'spores/src/witness/witness-voter.ts'
const FOLDER = 'spores/src/witness/record-folder.ts'
const VOTERS = 'spores/src/witness/witness-voters.ts'

const BUGS: readonly KnownBug[] = [
  {
    name: 'a vote that another holds is taken after a time',
    seed: 2,
    file: VOTE,
    right: 'holder === undefined && sight.isAlone',
    wrong: 'sight.isAlone',
  },
  {
    name: 'the vote is freed before the other has all',
    seed: 4,
    file: VOTE,
    right: 'mayGoOn && hasAll && hasThisTerm',
    wrong: 'mayGoOn && hasThisTerm',
  },
  {
    name: 'the vote is freed before the other has an entry of this term',
    seed: 5,
    file: VOTE,
    right: 'mayGoOn && hasAll && hasThisTerm',
    wrong: 'mayGoOn && hasAll',
    // The commit index that is recorded when the vote is taken nearly always masks this bug.
    also: { file: VOTE, right: 'this.#reach(agreed)', wrong: '{}' },
  },
  {
    name: 'the third voter acknowledges before the own disk',
    seed: 1,
    file: VOTERS,
    right: 'answer(message, durable)',
    wrong: 'answer(message, message.entries?.at(-1) ?? durable)',
  },
  {
    name: 'the record of an earlier life gives the vote',
    seed: 2,
    file: VOTE,
    right: 'record.holder === self && record.life === life',
    wrong: 'record.holder === self',
  },
  {
    name: 'freeing the vote counts as not done when no answer comes',
    seed: 11,
    file: VOTER,
    right: 'if (isReplaced) this.vote.replaced()',
    wrong: 'if (trouble) this.vote.resume()',
    also: {
      file: VOTE,
      right: '  replaced(): void {',
      wrong: `resume() { if (this.#hold === 'freeing') [this.#hold, this.#wanted] = ['held'] }
        replaced(): void {`,
    },
  },
  {
    name: 'the third voter answers while its freeing is on its way',
    seed: 2,
    file: VOTE,
    right: 'if (!this.isHolding) return undefined',
    wrong: "if (!this.isHolding && this.#hold !== 'freeing') return undefined",
  },
  {
    name: 'the place replaces a record of the vote',
    seed: 5,
    file: 'spores/sim/pair/sim-witness.ts',
    right: "if (this.weather === 'away')",
    wrong: `if (type === 'create' && this.weather === 'well') this.files.delete(path)
      if (this.weather === 'away')`,
  },
  {
    name: 'old records of the vote are deleted',
    seed: 19,
    file: FOLDER,
    right: 'return { newest: record }',
    wrong: `{
      if (known.number > 1) place.remove(pathOf(this.#pairing.third, known.number)).catch(() => {})
      return { newest: record }
    }`,
  },
  {
    name: 'a restored place is believed, for no record of the vote is kept on the disk',
    seed: 23,
    file: VOTER,
    right: 'this.told(marks.get(pairing.third))',
    wrong: '',
  },
  {
    name: 'one third voter is kept for all pairs',
    seed: 1,
    file: VOTERS,
    right: 'name: randomName(this.#deps.random)',
    wrong: 'name: place',
    also: { file: 'spores/src/witness/record-wire.ts', right: '(!isOfPair)', wrong: '(false)' },
  },
  {
    name: 'the vote is taken in the folder on which the NAS is not mounted',
    seed: 13,
    file: FOLDER,
    right: 'this.#create(place, record, [first, known])',
    wrong: 'this.#create(place, record, [])',
  },
]

const STALL_BUGS: readonly KnownBug[] = [
  {
    name: 'a machine whose disk hangs campaigns, so the other never finds it silent',
    seed: 2,
    file: 'raft/src/core/raft.ts',
    right: ' || this.isDiskHung) return',
    wrong: ') return',
    also: {
      file: VOTER,
      right: "theirs?.trouble?.why === 'disk-stuck'",
      wrong: "theirs?.trouble?.why === 'disk-stuck' && leader !== undefined",
    },
  },
  {
    name: 'a leader whose disk hangs keeps the vote once the other has stored more than it',
    seed: 6,
    file: VOTER,
    right: 'match > durable.index ? term : storage.term(match)',
    wrong: 'storage.term(match)',
  },
  {
    name: 'a machine whose disk hangs keeps a vote with which it cannot be elected',
    seed: 3,
    file: VOTE,
    right: "if (isInTheWay) return this.#want('freeing', sight)",
    wrong: '',
  },
  {
    name: 'a machine whose disk hangs frees a vote with which it has written alone',
    seed: 5,
    file: VOTE,
    right: 'sight.isDiskHung && this.#isUnused',
    wrong: 'sight.isDiskHung',
  },
  {
    name: 'a follower does not take the vote from a leader that reports a hung disk',
    seed: 2,
    file: VOTER,
    right: "theirs?.trouble?.why === 'disk-stuck' || ",
    wrong: '',
  },
  {
    name: 'a leader steps down after a short pause of both machines',
    seed: 2,
    file: 'raft/src/core/ticker.ts',
    right: 'const SHORT_PAUSE_ELECTIONS = 2',
    wrong: 'const SHORT_PAUSE_ELECTIONS = 0',
  },
]

export const PAIR_BUGS: readonly KnownBug[] = [
  ...BUGS.map((bug): KnownBug => ({ ...bug, simulation: 'pair' })),
  ...STALL_BUGS.map((bug): KnownBug => ({ ...bug, simulation: 'pair-stalls' })),
]
