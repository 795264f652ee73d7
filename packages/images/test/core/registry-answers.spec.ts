import { expect, test } from 'vitest'
import { readChallenge, readToken } from '../../src/core/registry-answers.ts'

test.each([
  ['BASIC realm="Bearer realm=a"', { scheme: 'basic' }],
  [
    'Bearer scope="a:pull,push",realm="a\\"",service=b',
    { scheme: 'bearer', realm: 'a"', service: 'b' },
  ],
  ['bearer Realm = "a", Basic realm="b"', { scheme: 'bearer', realm: 'a' }],
  ['Negotiate', undefined],
])('parses the challenge %s', (header, challenge) => {
  expect(readChallenge(header)).toEqual(challenge)
})

test.each([
  ['{"token":"","access_token":"a"}', 'a'],
  ['{"token":"a\\nb"}', undefined],
  ['null', undefined],
  ['<html>', undefined],
])('reads the token, if valid, from %s', (body, token) => {
  expect(readToken(Buffer.from(body))).toBe(token)
})
