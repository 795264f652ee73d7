import { expect, it } from 'vitest'
import { parseToml } from '../../../src/core/read/toml.ts'

it('reads tables, arrays and all kinds of strings', () => {
  const text = String.raw`# comment
a.b = 8_000 # comment
"c d" = 'C:\dir'
__proto__ = { on = true, at = 1979-05-27 07:32:00Z }
[e . f]
list = [ # comment
  "\t\"\u00e9\U0001F344", [],
]
[[g]]
text = """
one \
   "two"""""
[[g]]
text = '''
\n'''
[g.h]`
  expect(JSON.stringify(parseToml(text))).toBe(
    JSON.stringify({
      table: {
        a: { b: '8000' },
        'c d': 'C:\\dir',
        ['__proto__']: { on: 'true', at: '1979-05-27 07:32:00Z' },
        e: { f: { list: ['\t"é🍄', []] } },
        g: [{ text: 'one "two""' }, { text: '\\n', h: {} }],
      },
    }),
  )
})

it.each([
  'b = word',
  'b = "open',
  'b = [1 2]',
  'b = 1 c = 2',
  '[a]',
  '[[a]]',
  '[b',
  `b = ${'['.repeat(40)}`,
])('names the line of %s', (line) => {
  expect(parseToml(`a = 1\n${line}`)).toEqual({ faultLine: 2 })
})
