import { expect, it } from 'vitest'
import { BROWSERS_OF_PERSON_MAX } from '../../src/constants.ts'
import type { Key } from '../../src/core/accounts.ts'
import { withBrowser } from '../../src/core/browser-keys.ts'

it("a browser beyond the limit replaces only that person's oldest browser", () => {
  let keys: Key[] = [
    { name: 'ann/login.1', kind: 'login', hash: 'laptop', person: 'ann' },
    { name: 'bob/browser.1', kind: 'login', hash: 'bob', person: 'bob' },
  ]
  const hashes = Array.from({ length: BROWSERS_OF_PERSON_MAX + 1 }, (_, index) => `${index}`)
  for (const hash of hashes) keys = withBrowser(keys, { person: 'ann', hash, expiresAtMs: 1 })
  expect(keys.map(({ hash }) => hash)).toEqual(['laptop', 'bob', ...hashes.slice(1)])
})
