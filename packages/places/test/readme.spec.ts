import { readFileSync } from 'node:fs'
import * as contracts from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as limits from '../src/constants.ts'
import * as places from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

it('the README table lists every witness error', () => {
  const rows = [...readme.matchAll(/^\| `ERR_PLACE_\w+` \| `(\w+)` \|/gm)].map(([, name]) => name)
  const classes = Object.keys({ ...contracts, ...places }).filter((n) => /^Place.*Error$/.test(n))
  expect(new Set(rows)).toEqual(new Set(classes))
})

it('the limits in the README match the constants', () => {
  const [, table = ''] = /\n## Limits\n(.*?)\n## /s.exec(readme) ?? []
  const bounds = [...table.matchAll(/\| ([\d,]+) \|$/gm)].map(([, bound]) => bound)
  expect(bounds).toEqual(
    [
      contracts.PLACE_FILE_BYTES_MAX,
      contracts.PLACE_PATH_LENGTH_MAX,
      limits.TEXT_LENGTH_MAX,
      limits.TIMEOUT_MS_DEFAULT,
      limits.CALLS_MAX,
      limits.CONNECTIONS_MAX,
      limits.PROCESSES_MAX,
    ].map((bound) => bound.toLocaleString('en')),
  )
})
