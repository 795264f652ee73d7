import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import * as limits from '../src/constants.ts'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const read = (file: string): string => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')
const [readme, advanced] = [read('README.md'), read('ADVANCED.md')]
const pages = `${readme}\n${advanced}`

test('every error is exported and in the table, and every export is documented', () => {
  const rows = Object.values(errors).map(({ kind }) => `| \`${kind.code}\` | \`${kind.name}\``)
  expect(advanced.match(/^\| `ERR_\w+` \| `\w+`/gm)?.sort()).toEqual(rows.sort())
  expect(api).toMatchObject({ ...errors })
  const names = Object.keys(api).filter((name) => !/^(?:en|de)code/.test(name))
  expect(names.filter((name) => !pages.includes(name))).toEqual([])
})

test('the documented log limits match the constants', () => {
  const table = advanced.slice(advanced.indexOf('## Limits of a log'))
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

test('the service limits in the README match the constants', () => {
  const table = readme.slice(readme.indexOf('## Limits'))
  expect(table.match(/(?<=\| )[\d,]+(?= \|)/g)).toEqual(
    [
      limits.COMMAND_BYTES_MAX,
      limits.STATE_BYTES_MAX,
      limits.JSON_DEPTH_MAX,
      limits.SUBMISSIONS_MAX,
      limits.SEND_QUEUE_MAX,
      limits.MEMBER_CHANGES_MAX,
      limits.REFOUNDINGS_MAX,
    ].map((limit) => limit.toLocaleString('en')),
  )
})

test.each([
  [0, 'consensus(', 15],
  [1, 'createVerifier(', 30],
])('example %i of the pages calls %s in at most %i lines', (index, call, linesMax) => {
  const [, program = ''] = [...pages.matchAll(/^```ts run\n(.*?)\n```$/gms)][index] ?? []
  expect(program).toContain(call)
  expect(program.split('\n').length).toBeLessThanOrEqual(linesMax)
})
