import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { type LanPlan, type Refusal, withPublication } from '../../src/core/plan.ts'
import { withRange } from '../../src/core/range-change.ts'
import {
  NAMES_CHARS_MAX,
  parseNames,
  ROUTER_REQUEST,
  withoutDeleted,
  withRouting,
} from '../../src/core/routes.ts'

const EMPTY = { range: { first: 1, last: 3 }, publications: [] }
const route = { vm: 'a', id: 'a', names: ['a.test'], isPublic: false }

function accepted(plan: LanPlan | Refusal): LanPlan {
  assert(!('problem' in plan))
  return plan
}

const ROUTED = accepted(
  withPublication(accepted(withRouting(EMPTY, { route }, 'key')), ROUTER_REQUEST),
)

it.each(['', '*.a.test', 'a..test', '-a.test', 'a.test:443', 'a'.repeat(64)])(
  'refuses the name %j',
  (name) => {
    expect(parseNames([name])).toHaveProperty('problem')
  },
)

it('keeps its key and names through other changes, and ends with its last VM', () => {
  expect(accepted(withRouting(ROUTED, { route }, 'another'))).toEqual(ROUTED)
  for (const range of ['dhcp', { first: 1, last: 9 }] as const)
    expect(accepted(withRange(ROUTED, range)).routing).toEqual(ROUTED.routing)
  expect(withRange(ROUTED, undefined)).toMatchObject({ isTaken: true })
  expect(withoutDeleted(ROUTED, ({ id }) => id === 'a')).toEqual(EMPTY)
})

it('refuses names while a VM publishes port 443 of the shared address', () => {
  const taken = accepted(withPublication(EMPTY, { ...ROUTER_REQUEST, vm: 'b' }))
  expect(withPublication(taken, ROUTER_REQUEST)).toEqual({
    problem: 'b has 0.0.0.1:443/tcp: names need it, so move b to another port',
    isTaken: true,
  })
})

it('bounds the size of all names', () => {
  const sized = (count: number) =>
    withRouting(EMPTY, { route: { ...route, names: ['a'.repeat(count)] } }, '')
  expect(sized(NAMES_CHARS_MAX)).toHaveProperty('routing')
  expect(sized(NAMES_CHARS_MAX + 1)).toHaveProperty('problem')
})
