import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { indentContinuations } from '../../../src/core/read/continuation-lines.ts'

it.each<[string, unknown]>([
  ['a:\n  b: [\n"]", # it\'s [\n  it\'s,\n]\n  c: 1', { a: { b: [']', "it's"], c: 1 } }],
  ['a: &x {\nb: [1,\n2]\n} # end\nc: *x', { a: { b: [1, 2] }, c: { b: [1, 2] } }],
  ["a:\n- \"b \\\"\n\nc\"\n- d: 'e''\nf'", { a: ['b "\nc', { d: "e' f" }] }],
  ['a:\n  [b,\nc]', { a: ['b', 'c'] }],
  ['a: |\n  b: "c\nd: "e\nf"', { a: 'b: "c\n', d: 'e f' }],
])('%j is read as Compose reads it, on the same lines', (text, value) => {
  const indented = indentContinuations(text)
  expect(parse(indented)).toEqual(value)
  expect(indented.split('\n')).toHaveLength(text.split('\n').length)
})

it.each(['a: "b\nc: "d"', 'a: [b\nc: d', "a: b\n  'c\nd: e'"])('%j is left as it is', (text) => {
  expect(indentContinuations(text)).toBe(text)
})
