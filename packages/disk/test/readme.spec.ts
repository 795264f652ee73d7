import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as disk from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

it('errors, exports and the README table match', () => {
  const errors = [
    new disk.UnsafePathError('/a', 'it is not a file'),
    new disk.FolderSyncError('/a', { cause: new Error('EIO') }),
  ]
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+)` \|/gm)].map(([, ...row]) => row)
  expect(rows).toEqual(errors.map(({ code, name }) => [code, name]))
  const classes = Object.keys(disk).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(errors.map(({ name }) => name).toSorted())
  for (const error of errors) expect(error).toBeInstanceOf(CodedError)
  expect(errors.map(({ message }) => message)).toEqual([
    '/a is not safe to use: it is not a file',
    'cannot flush /a',
  ])
})

it('all exports and limits are in the README tables', () => {
  const [, api = ''] = readme.split('\n## API\n')
  for (const [name, value] of Object.entries(disk)) {
    if (typeof value === 'function' && !name.endsWith('Error')) expect(api).toContain(`\`${name}(`)
  }
  expect(api).toContain(`| \`TEMPORARY_SUFFIX\` | \`${disk.TEMPORARY_SUFFIX}\``)
  expect(api).toContain(`| \`purpose\` of a lock | ${disk.LOCK_PURPOSE_BYTES_MAX} bytes |`)
})
