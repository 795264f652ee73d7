import { expect, it } from 'vitest'
import { parseCredentials } from '../../src/core/credentials.ts'

it.for([
  'CF_Token=a#b=',
  'export CF_Token="a#b="\r\n',
  "# the token\n\n  CF_Token = 'a#b=' # of the zone",
  'CF_Token=“a#b=”',
  'CF_Token=a#b=\t# of the zone',
])('%j reads as the clean file', (text) => {
  expect(parseCredentials(text)).toEqual({ CF_Token: 'a#b=' })
})

it('a token without a name is reported by its line', () => {
  expect(parseCredentials('\nk3j4-k2j3')).toBe(2)
})
