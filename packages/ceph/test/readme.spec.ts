import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import * as errors from '../src/errors.ts'
import * as ceph from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

test('errors, exports and the README tables match', () => {
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+)` \|/gm)].map(([, ...row]) =>
    row.join(),
  )
  expect(rows.sort()).toEqual(
    Object.values(errors)
      .map(({ kind }) => `${kind.code},${kind.name}`)
      .sort(),
  )
  expect(ceph).toMatchObject(errors)
  for (const name of Object.keys(ceph)) expect(readme).toContain(`\`${name}`)
})
