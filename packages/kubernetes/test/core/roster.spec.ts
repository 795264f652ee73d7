import { expect, it } from 'vitest'
import { MACHINES_MAX } from '../../src/constants.ts'
import {
  addressOf,
  ADMISSION_MS,
  type Applicant,
  refusalToLeave,
  type Roster,
  withAdmission,
  withAdmitted,
  withMachine,
  withoutMachine,
} from '../../src/core/roster.ts'

const applicant = (name: string, more: Partial<Applicant> = {}): Applicant => {
  return { node: `id-${name}`, name, role: 'server', distribution: 'k3s', ...more }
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

it('the last server must leave last, and only the last machine may erase the cluster', () => {
  const roster = rosterOf(applicant('s'), applicant('a', { role: 'agent' }))
  expect(refusalToLeave(roster, 'id-s', false)).toMatch(/last server: disable a first/)
  expect(refusalToLeave(roster, 'id-a', false)).toBeUndefined()
  expect(refusalToLeave(roster, 'id-a', true)).toMatch(/disable s first/)
  expect(refusalToLeave(withoutMachine(roster, 'id-a'), 'id-s', true)).toBeUndefined()
})

it('an agent needs a server', () => {
  expect(withMachine(undefined, applicant('a', { role: 'agent' }))).toMatch(/has no server/)
  expect(withAdmission(rosterOf(), 'id-a', 0)).toMatch(/has no server/)
})

it('an admission is valid for one member, one day and one use', () => {
  const admitted = withAdmission(rosterOf(applicant('s')), 'id-a', 5) as Roster
  expect(withAdmitted(admitted, applicant('b'), 5)).toMatch(/kubernetes admit id-b$/)
  expect(withAdmitted(admitted, applicant('a'), 5 + ADMISSION_MS)).toMatch(/must admit/)
  const joined = withAdmitted(admitted, applicant('a'), 4 + ADMISSION_MS) as Roster
  expect(joined.machines.map(({ role }) => role)).toEqual(['server', 'agent'])
  expect(withAdmitted(joined, applicant('a'), Infinity)).toEqual(joined)
  expect(withAdmitted(joined, applicant('a', { name: 'db' }), 5)).toMatch(/has joined as a/)
  const left = withoutMachine(withAdmission(joined, 'id-a', 5) as Roster, 'id-a')
  expect(withAdmitted(left, applicant('a'), 5)).toMatch(/must admit/)
})

it('the number of admissions is limited, and expired ones are dropped', () => {
  let roster = rosterOf(applicant('s'))
  for (let n = 0; n < MACHINES_MAX; n++) roster = withAdmission(roster, `id-${n}`, 0) as Roster
  expect(withAdmission(roster, 'more', 0)).toMatch(/254 members are admitted/)
  expect(withAdmission(roster, 'more', ADMISSION_MS)).toHaveProperty('admissions.length', 1)
})
