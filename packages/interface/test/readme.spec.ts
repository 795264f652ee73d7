import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as api from '../src/index.ts'
import * as testing from '../src/testing.ts'

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')
const readme = read('../README.md')

it('the README table lists the existing contracts', () => {
  const [, table = ''] = /^\| contract +\|([^]*?)\n\n/m.exec(readme) ?? []
  const rows = [...table.matchAll(/`(\w+)`/g)].map(([, name = '']) => name)
  expect(rows.length).toBeGreaterThanOrEqual(8)
  const index = read('../src/index.ts')
  for (const name of rows) expect(index).toMatch(new RegExp(`\\b${name}\\b`))
})

it('the README lists every export of ./testing', () => {
  const [, list = ''] = /^`@mycelium\/interface\/testing` exports (.*?)\./m.exec(readme) ?? []
  const names = [...list.matchAll(/`(\w+)`/g)].map(([, name = '']) => name)
  expect(names.toSorted()).toEqual(Object.keys(testing).toSorted())
})

it('the README table of limits matches the constants', () => {
  const rows = [...readme.matchAll(/^\| `([A-Z_]+)` +\| ([\d,]+) +\|/gm)]
  const limits = rows.map(([, name = '', value = '']) => [name, Number(value.replaceAll(',', ''))])
  const constants = Object.entries(api).filter(([, value]) => typeof value === 'number')
  expect(limits.toSorted()).toEqual(constants.toSorted())
})

it('the package has one dependency, as the README says', () => {
  expect(readme).toMatch(/## Dependencies\n[^]*`main-event`/)
  const { dependencies } = JSON.parse(read('../package.json')) as { dependencies: object }
  expect(Object.keys(dependencies)).toEqual(['main-event'])
})
