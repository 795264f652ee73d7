import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as face from '../src/index.ts'

it('error classes, exports and the README match', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const codes = Object.values(errors).map(({ kind }) => kind.code)
  expect(readme.match(/ERR_COMPOSE_\w+/g)?.sort()).toEqual(codes.sort())
  expect(Object.keys(face)).toEqual(expect.arrayContaining(Object.keys(errors)))
})
