import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

it('error classes, exports and the README table match', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const rows = Object.values(errors).map(({ kind }) => `| \`${kind.code}\` | \`${kind.name}\``)
  expect(readme.match(/^\| `ERR_\w+` \| `\w+`/gm)?.sort()).toEqual(rows.sort())
  expect(api).toMatchObject({ ...errors })
})
