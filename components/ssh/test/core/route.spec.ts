import { expect, it } from 'vitest'
import { NO_COPY, routeOf, sizeOf } from '../../src/core/route.ts'

it.each([
  ['Photos.web.v2', 'id', { input: { name: 'photos', service: 'web.v2' } }],
  ['photos.web', 'docker system dial-stdio', { name: 'project.exec' }],
  ['photos', 'docker system dial-stdio', { name: 'project.engine', input: { name: 'photos' } }],
  ['api', 'call vm.list', { kind: 'call', name: 'vm.list', json: '{}' }],
  ['api', 'call vm.show { "name": "a" }', { json: '{ "name": "a" }' }],
  ['photos.web', 'scp -r -t /srv', NO_COPY],
  ['photos', undefined, { kind: 'refusal' }],
  ['photos', 'id', { kind: 'refusal' }],
])('routes %s with the command %s', (user, line, route) => {
  expect(routeOf({ user, line })).toMatchObject(route)
})

it('gives every terminal a valid size', () => {
  expect(sizeOf({ rows: 0, cols: 2 ** 31 })).toEqual({ rows: 24, columns: 65_535 })
})
