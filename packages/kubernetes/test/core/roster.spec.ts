import { expect, it } from 'vitest'
import { MACHINES_MAX } from '../../src/constants.ts'
import {
  addressOf,
  type Applicant,
  refusalToLeave,
  type Roster,
  withMachine,
  withoutMachine,
} from '../../src/core/roster.ts'

const applicant = (name: string, more: Partial<Applicant> = {}): Applicant => {
  return { node: `id-${name}`, name, role: 'agent', distribution: 'k3s', ...more }
}
const rosterOf = (...all: Applicant[]): Roster =>
  all.reduce<Roster>((roster, one) => withMachine(roster, one) as Roster, {
    distribution: 'k3s',
    machines: [],
  })
const addresses = (roster: Roster | string) =>
  Object.fromEntries((roster as Roster).machines.map((one) => [one.name, addressOf(one)]))

it('a machine gets the first free range, and keeps it', () => {
  const roster = withoutMachine(rosterOf(applicant('a'), applicant('b')), 'id-a')
  expect(addresses(withMachine(roster, applicant('b')))).toEqual({ b: '10.42.2.1' })
  expect(addresses(withMachine(roster, applicant('c')))).toEqual({ b: '10.42.2.1', c: '10.42.1.1' })
})

it('refuses a name that is taken, another distribution, and one machine too many', () => {
  const roster = rosterOf(...Array.from({ length: MACHINES_MAX }, (_, n) => applicant(`m${n}`)))
  expect(addresses(roster)['m253']).toBe('10.42.254.1')
  expect(withMachine(roster, applicant('m1', { node: 'other' }))).toMatch(/has the name m1/)
  expect(withMachine(roster, applicant('m1', { distribution: 'stock' }))).toMatch(/runs on K3s/)
  expect(withMachine(roster, applicant('more'))).toMatch(/has 254 machines/)
})

it('the last server leaves last, and only the last machine erases', () => {
  const roster = rosterOf(applicant('s', { role: 'server' }), applicant('a'))
  expect(refusalToLeave(roster, 'id-s', false)).toMatch(/last server: disable a first/)
  expect(refusalToLeave(roster, 'id-a', false)).toBeUndefined()
  expect(refusalToLeave(roster, 'id-a', true)).toMatch(/disable s first/)
  expect(refusalToLeave(withoutMachine(roster, 'id-a'), 'id-s', true)).toBeUndefined()
})
