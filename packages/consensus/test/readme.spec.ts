import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import * as limits from '../src/constants.ts'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

test('every error is exported and in the README table, and every export is documented', () => {
  const rows = Object.values(errors).map(({ kind }) => `| \`${kind.code}\` | \`${kind.name}\``)
  expect(readme.match(/^\| `ERR_\w+` \| `\w+`/gm)?.sort()).toEqual(rows.sort())
  expect(api).toMatchObject({ ...errors })
  const names = Object.keys(api).filter((name) => !/^(?:en|de)code/.test(name))
  expect(names.filter((name) => !readme.includes(name))).toEqual([])
})

test('the log limits in the README match the constants', () => {
  const table = readme.slice(readme.indexOf('## Limits of a log'))
  expect(table.match(/(?<=\| )[\d,]+(?= \|)/g)).toEqual(
    [
      limits.MEMBERS_MAX,
      limits.MEMBER_CHANGES_MAX,
      limits.ENTRY_BYTES_MAX,
      limits.BATCH_ENTRIES_MAX,
      limits.PENDING_MAX,
      limits.SEALS_MAX,
      limits.KEYS_MAX,
      limits.EVIDENCE_DAYS,
      limits.VIEWS_MAX,
      limits.CONSENSUS_MESSAGE_BYTES,
    ].map((limit) => limit.toLocaleString('en')),
  )
})

test('the README example that detects a Byzantine peer has at most 30 lines', () => {
  const [, program = ''] = /^```ts run\n(.*?)\n```$/ms.exec(readme) ?? []
  expect(program).toContain('createVerifier(')
  expect(program.split('\n').length).toBeLessThanOrEqual(30)
})
