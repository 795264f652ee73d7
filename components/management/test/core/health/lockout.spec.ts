import { expect, it } from 'vitest'
import { Lockout } from '../../../src/core/health/lockout.ts'

const OWN = { nodeType: 'rhizomorph', roles: ['edge'], isPastRenewal: false }

it('names a token of the same type and roles once a refusal has stood for 15 s', () => {
  const lockout = new Lockout()
  lockout.refused('timeout', 0)
  lockout.refused('wrong-network', 1_000)
  expect(lockout.warning(OWN, 15_999)).toBeUndefined()
  expect(lockout.warning(OWN, 16_000)?.fix).toMatch(/rejoin.*create --type light --role edge/)
  expect(lockout.warning(OWN, 122_000)).toBeUndefined()
})

it('does not blame a node that was connected a moment ago', () => {
  const lockout = new Lockout()
  lockout.connected(0)
  lockout.refused('wrong-network', 1_000)
  expect(lockout.warning(OWN, 60_000)).toBeUndefined()
})

it('reports an invalid certificate at once, until it is replaced', () => {
  const lockout = new Lockout()
  lockout.connected(0)
  lockout.refused('certificate-invalid', 1_000)
  expect(lockout.warning(OWN, 1_000)).toMatchObject({
    message: expect.stringContaining('a compromised node'),
    fix: expect.stringMatching(/rejoin.*create --type light --role edge/),
  })
  lockout.renewed(1_000)
  expect(lockout.warning(OWN, 1_000)).toBeUndefined()
})

it('ignores a late refusal of the former certificate, but not one of the new', () => {
  const lockout = new Lockout()
  lockout.connected(0)
  lockout.renewed(1_000)
  lockout.refused('certificate-invalid', 1_200)
  expect(lockout.warning(OWN, 1_200)).toBeUndefined()
  lockout.refused('certificate-invalid', 31_000)
  expect(lockout.warning(OWN, 31_000)?.message).toContain('a compromised node')
})

it('reports that the members distrust it, until one is connected', () => {
  const lockout = new Lockout()
  lockout.refused('distrusted', 1_000)
  expect(lockout.warning(OWN, 1_000)?.fix).toContain('propose pardon')
  lockout.connected(2_000)
  expect(lockout.warning(OWN, 2_000)).toBeUndefined()
})
