import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

it('the error classes are exported, and the README has each with its code', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+)` \|/gm)]
  const documented = rows.map(([, code, name]) => ({ code, name }))
  const kinds = Object.values(errors).map(({ kind }) => kind)
  expect(new Set(documented)).toEqual(new Set(kinds))
  expect(api).toMatchObject({ ...errors })
})
