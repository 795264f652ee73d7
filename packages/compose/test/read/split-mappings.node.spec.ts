import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { outlineYaml } from '../../src/read/outline-yaml.ts'
import { withSplitMappings } from '../../src/read/split-mappings.ts'
import { read } from './folder-kit.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

const pairs = (length: number): string[] => Array.from({ length }, (_, at) => `K${at}: v${at}`)
const block = (lines: readonly string[], column: number): string =>
  lines.map((line) => `${' '.repeat(column)}${line}\n`).join('')
const LARGE = pairs(5)

/** Splits the mappings that have more than two keys. */
async function split(text: string): Promise<string> {
  const outline = await outlineYaml(text, 'a.yaml')
  return await withSplitMappings(text, { outline, signal: undefined }, 2)
}

it.each([
  ['texts of several lines', `a:\n${block(['t: |2', '    x', '', '  y', ...LARGE], 2)}# c\nb: 1`],
  ['a list at the column of its key', `a: &a\n${block([...LARGE, 'l:', '- 1'], 1)}b: *a`],
  ['a large mapping in another', `a:\n${block([...LARGE, 'b:'], 2)}${block(LARGE, 4)}`],
  ['a neighbor', `a:\n  b:\n${block(LARGE, 4)}\n  # c\n  d:\n${block(LARGE, 4)}`],
  ['brackets', `a: { ${LARGE.join(', ')} }`],
])('a split mapping with %s means the same', async (_, text) => {
  const result = await split(text)
  expect(result).toContain('<<:')
  expect(parse(result, { merge: true })).toEqual(parse(text))
})

it.each([
  ['is small', `a:\n${block(pairs(2), 2)}b:\n  c: 1`],
  ['has a merge', `a:\n${block(['<<: {b: 1}', ...LARGE], 2)}`],
  ['has a tag', `a:\n${block(['b: !reset null', ...LARGE], 2)}`],
  ['has an anchor on a key', `a:\n${block([...LARGE, '&b c: 1'], 2)}`],
])('a mapping that %s stays as it is', async (_, text) => {
  expect(await split(text)).toBe(text)
})

it('Compose reads a mapping of more than 5,000 keys, and its own keys win a merge', async () => {
  const { source } = await read(
    {
      'compose.yaml':
        `x-all: &all\n${block(['SHELLS:', ...pairs(5_001)], 2)}` +
        'services:\n  web:\n    image: web\n    environment: {<<: *all, K7: own}',
    },
    { environment: { SHELLS: 'given' } },
  )
  const { environment = {} } = source.model.services['web'] ?? {}
  expect(Object.keys(environment)).toHaveLength(5_002)
  expect(environment).toMatchObject({ SHELLS: 'given', K0: 'v0', K7: 'own', K5000: 'v5000' })
})
