import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { asRaw, createOutput, renderTable } from '../../src/cli.ts'
import type { Output, OutputInit } from '../../src/cli/output.ts'

const TEXT = 'a\n\t\u001b[31mb\u001b[2K\r'
const ESCAPED = String.raw`a\u000a\u0009\u001b[31mb\u001b[2K\u000d`
const WITH_LAYOUT = 'a\n\t\u001b[31mb\\u001b[2K\\u000d'
const TERMINALS = { stdout: true, stderr: true }

/** Returns what `use` prints on both streams. */
async function printed(init: Partial<OutputInit>, use: (output: Output) => void): Promise<string> {
  let written = ''
  const stream = { write: (text: string) => (written += text) }
  const usual = { terminals: TERMINALS, typed: (text: string) => text, names: new Map() }
  use(
    await createOutput({ stdout: stream, stderr: stream }, { format: 'table', ...usual, ...init }),
  )
  return written
}

it.each(['print', 'progress', 'note', 'hint'] as const)('%s prints one line', async (way) => {
  const use = (output: Output): void => output[way](TEXT)
  expect(await printed({}, use)).toBe(`${ESCAPED}\n`)
  expect(await printed({ keepsLayout: true }, use)).toBe(`${WITH_LAYOUT}\n`)
})

it('a raw result is exact for a pipe, and keeps only its layout for a terminal', async () => {
  const use = (output: Output): void => output.result('test/1', {}, () => asRaw([TEXT]))
  expect(await printed({ terminals: { ...TERMINALS, stdout: false } }, use)).toBe(`${TEXT}\n`)
  expect(await printed({}, use)).toBe(`${WITH_LAYOUT}\n`)
})

it('a table stays aligned around an escaped cell', async () => {
  const table = renderTable(['NAME', 'SIZE'], [['a\nb', '1']])
  expect(await printed({}, (output) => output.result('test/1', {}, () => table))).toBe(
    'NAME      SIZE\na\\u000ab  1\n',
  )
})

it.each(['json', 'yaml'] as const)('%s is exact without control characters', async (format) => {
  const unit = fc.constantFrom(...'a \\"\n\r\t\u001b\u007f\u0085\u009b\u2028\u202e')
  const text = fc.string({ unit, size: 'medium' })
  const property = fc.property(text, text, async (key, value) => {
    const result = { fields: { [key]: value } }
    const output = await printed({ format }, (one) => one.result('test/1', result, () => []))
    expect(output).not.toMatch(/[^\P{Cc}\n]|[\u2028\u202e]/u)
    expect(format === 'json' ? JSON.parse(output) : parse(output)).toEqual({
      schema: 'test/1',
      ...result,
    })
  })
  await fc.assert(property)
})
