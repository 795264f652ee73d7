import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import * as constants from '../src/constants.ts'
import * as errors from '../src/errors.ts'
import * as storage from '../src/index.ts'
import { FRAME_BYTES_MAX } from '../src/wire.ts'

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
  expect(Object.keys(storage)).toEqual(expect.arrayContaining(Object.keys(errors)))
  for (const name of Object.keys(storage)) expect(readme).toContain(`\`${name}`)
})

test('the limits in the README match the constants', () => {
  const { COPIES_MAX, LOG_BYTES_MAX, REQUESTS_MAX, VOLUME_BYTES_MAX } = constants
  const limits = [
    `${VOLUME_BYTES_MAX / 2 ** 40} TiB`,
    `1 to ${COPIES_MAX}`,
    `${LOG_BYTES_MAX / 2 ** 20} MiB`,
    REQUESTS_MAX,
    `at least ${FRAME_BYTES_MAX.toLocaleString('en')}`,
  ]
  for (const limit of limits) expect(readme).toContain(`| ${limit} |`)
})
