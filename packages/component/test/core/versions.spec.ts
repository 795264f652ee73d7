import { expect, it } from 'vitest'
import { compareVersions, VERSION } from '../../src/core/versions.ts'

const RISING = `0.9.0 0.10.0 1.0.0-2 1.0.0-alpha 1.0.0-alpha.1 1.0.0-alpha.beta 1.0.0-alpha1
  1.0.0-beta.2 1.0.0-beta.11 1.0.0-rc.1 1.0.0 1.0.1 1.10.0 2.0.0`.split(/\s+/)

it('orders versions as semantic versioning does', () => {
  for (const [at, one] of RISING.entries()) {
    expect(one).toMatch(VERSION)
    const signs = RISING.map((other) => Math.sign(compareVersions(one, other)))
    expect(signs, one).toEqual(RISING.map((_, other) => Math.sign(at - other)))
  }
})

it.each(['1.4', 'v1.4.0', '01.4.0', '1.4.0+5', '1.4.0-', '1.4.0\n'])('refuses %j', (text) => {
  expect(text).not.toMatch(VERSION)
})
