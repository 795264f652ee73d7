import { expect, test } from 'vitest'
import { apiHostOf, isLoopback, parseImageReference } from '../../src/core/image-reference.ts'

const DIGEST = `sha256:${'a'.repeat(64)}`

test.each([
  ['nginx', 'docker.io', 'library/nginx', 'latest'],
  ['mysql:5.7', 'docker.io', 'library/mysql', '5.7'],
  ['team/a__b--c.d', 'docker.io', 'team/a__b--c.d', 'latest'],
  ['docker://index.docker.io/nginx', 'docker.io', 'library/nginx', 'latest'],
  ['localhost/shop', 'localhost', 'shop', 'latest'],
  ['[fd00::1]:5000/shop:RC_1', '[fd00::1]:5000', 'shop', 'RC_1'],
  [`https://Registry.example/a/b/c:1@${DIGEST}`, 'registry.example', 'a/b/c', DIGEST],
])('parses %s', (name, registry, repository, version) => {
  expect(parseImageReference(name)).toEqual({ registry, repository, version })
})

test.each([
  ...['', 'Nginx', 'a:', 'a@sha256:1', 'a.example/../b', 'a.example/b?c', './a'],
  ...['a.example:65536/b', 'me:secret@a.example/b', 'a'.repeat(513)],
])('rejects an invalid name without echoing a password, %#', (name) => {
  expect(() => parseImageReference(name)).toThrow(/^name must be (?!.*secret)/)
})

test("finds a registry's API host, and detects loopback hosts", () => {
  expect(['docker.io', 'a.example'].map(apiHostOf)).toEqual(['registry-1.docker.io', 'a.example'])
  const here = ['localhost', '127.0.0.2:5000', '[::1]:1']
  expect([...here, 'localhost.example', '127.0.0.1.example'].filter(isLoopback)).toEqual(here)
})
