import { expect, it } from 'vitest'
import {
  AWAY_MS_MIN,
  LEADERLESS_MS_MIN,
  MachineChanges,
  NEW_KEY_MS_MAX,
} from '../../src/core/machine-changes.ts'

/**
 * Plays one look per second. The machine bob is up (`u`), away (`a`), away in a drain (`d`), away
 * while there is no leader (`n`), or no member (`-`). Returns the events with their seconds.
 */
function play(looks: string): string[] {
  const changes = new MachineChanges('ann')
  return looks.split('').flatMap((look, second) => {
    const drain = look === 'd' ? 'drained' : undefined
    const bob = { name: 'bob', node: 'id', isReachable: look === 'u', drain }
    return changes
      .step(look === '-' ? [] : [bob], look !== 'n', 1_000 * second)
      .map(({ agoMs, message }) => `${second - agoMs / 1_000} ${message}`)
  })
}

const BRIEF = 'a'.repeat(AWAY_MS_MIN / 1_000)
const ELECTION = 'n'.repeat(LEADERLESS_MS_MIN / 1_000)

it.each([
  ['a start', `${ELECTION}nnaaaaau`, []],
  ['a restart', `u${BRIEF}u`, []],
  ['a failure', `u${BRIEF}aau`, ['1 bob became unreachable.', '6 bob is reachable again.']],
  ['the failure of the leader', `u${ELECTION}${BRIEF}a`, ['1 bob became unreachable.']],
  ['a drain', 'udddd', ['1 bob was switched off.']],
  ['a removal', 'u--', ['1 bob is no longer a machine of the network.']],
  [
    'being cut off',
    `u${ELECTION}nnau`,
    ['1 ann lost the majority of the voters.', '13 ann reached a majority of the voters again.'],
  ],
])('tells of %s', (_, looks, told) => {
  expect(play(looks)).toEqual(told)
})

it.each([
  ['bob', 'bob has a new key.'],
  ['cat', 'bob is no longer a machine of the network.'],
])('tells of a drained machine that is revoked while a member becomes %s', (name, message) => {
  const changes = new MachineChanges('ann')
  const next = { name: 'bob-2', node: 'new', isReachable: true }
  changes.step([{ name: 'bob', node: 'old', isReachable: true, drain: 'drained' }], true, 0)
  expect(changes.step([next], true, 1_000)).toEqual([])
  expect(changes.step([{ ...next, name }], true, 1_000 + NEW_KEY_MS_MAX)).toMatchObject([
    { message, agoMs: NEW_KEY_MS_MAX },
  ])
})
