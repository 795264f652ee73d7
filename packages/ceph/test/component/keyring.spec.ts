import { expect, test } from 'vitest'
import { credentialsIn } from '../../src/component/keyring.ts'

const [key, otherKey] = [`AQ${'x/'.repeat(18)}==`, `AQ${'y+'.repeat(18)}==`]
const both = `[client.admin]\n\tkey = ${otherKey}\n[client.disks]\n\tkey = ${key}\n`

test.for([key, `"${key}"`, ` '${key}'\r\n`, `key = ${key}`])('%j is a bare key', (text) => {
  expect(credentialsIn(text, undefined)).toEqual({ user: 'mycelium', key })
  expect(credentialsIn(text, 'client.disks')).toEqual({ user: 'disks', key })
})

test('a keyring names its only user', () => {
  const text = `[client.disks]\r\n# key = ${otherKey}\r\n\tkey = "${key}" ; new\r\n\tcaps mon = "x"`
  expect(credentialsIn(text, undefined)).toEqual({ user: 'disks', key })
})

test('one of several users must be chosen', () => {
  expect(credentialsIn(both, 'disks')).toEqual({ user: 'disks', key })
  expect(() => credentialsIn(both, undefined)).toThrow('--user with one of admin, disks')
})

test('a truncated key is refused, and not quoted', () => {
  expect(() => credentialsIn(key.slice(0, 30), undefined)).toThrow(
    /^that is neither a complete key[^/]+$/,
  )
})
