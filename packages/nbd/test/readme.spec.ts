import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as constants from '../src/constants.ts'
import * as nbd from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

it('errors, exports and the README table match', () => {
  const errors = [new nbd.NbdFolderLockedError('/a'), new nbd.NbdClosedError()]
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+Error)` \|/gm)].map(([, ...row]) => row)
  expect(rows).toEqual(errors.map(({ code, name }) => [code, name]))
  const classes = Object.keys(nbd).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(errors.map(({ name }) => name).toSorted())
  for (const error of errors) expect(error).toBeInstanceOf(CodedError)
})

it('the limits in the README match the constants', () => {
  const [, table = ''] = readme.split('\n## Limits\n')
  const mebibytes = (bytes: number): string => `${bytes / 2 ** 20} MiB`
  const dataMax = mebibytes(constants.REQUEST_BYTES_MAX)
  for (const row of [
    `one read or write | ${mebibytes(constants.PAYLOAD_BYTES_MAX)}`,
    `in flight per connection | ${constants.REQUESTS_MAX}, with ${dataMax}`,
    `exports | ${constants.EXPORTS_MAX.toLocaleString('en')}`,
    `by default | ${constants.CONNECTIONS_MAX_DEFAULT}`,
    `chosen an export | ${constants.HANDSHAKE_TIMEOUT_MS_DEFAULT / 1e3} s`,
    `description | ${constants.STRING_BYTES_MAX.toLocaleString('en')} bytes`,
  ]) {
    expect(table).toContain(row)
  }
})
