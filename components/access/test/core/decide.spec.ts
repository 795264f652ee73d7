import { expect, it } from 'vitest'
import { decide, homeOf } from '../../src/core/decide.ts'
import { parseGrants } from '../../src/core/grants.ts'

const rule = { role: 'admin', on: { field: 'name', creates: true } } as const

it.each([
  ['network=admin', 'network'],
  ['shop=admin', 'constructor'],
  ['shop=owner', 'shop'],
])('%s gives no role in a namespace called %s', (grant, namespace) => {
  expect(decide(parseGrants([grant]), { rule, namespace }).isAllowed).toBe(false)
})

it.each([
  [['shop=admin', 'lab=read', 'network=admin'], 'shop'],
  [['shop=admin', 'lab=admin'], 'default'],
  [['network=admin'], 'default'],
])('a caller with %j creates in %s', (grants, namespace) => {
  expect(homeOf(parseGrants(grants))).toBe(namespace)
})
