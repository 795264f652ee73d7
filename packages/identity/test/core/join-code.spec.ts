import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { formatJoinCode, parseJoinCode, randomJoinCode } from '../../src/core/join-code.ts'

it('reads back what it prints, and uses all 32 characters at every position', () => {
  const random = createSeededRandom(1)
  const codes = Array.from({ length: 500 }, () => randomJoinCode(random))
  for (const code of codes) {
    expect(formatJoinCode(code)).toMatch(/^\w{4}-\w{4}-\w{4}$/)
    expect(parseJoinCode(formatJoinCode(code))).toEqual(code)
  }
  for (let index = 0; index < 12; index++) {
    expect(new Set(codes.map(({ tag, secret }) => (tag + secret)[index])).size).toBe(32)
  }
})

it.each(['7QK0-FXM1-91TD', '7qko fxmi 9ltd', ' 7QKOFXML9ITD\n', '7QK0–FXM1–91TD'])(
  'reads %j',
  (text) => expect(parseJoinCode(text)).toEqual({ tag: '7QK0', secret: 'FXM191TD' }),
)

it.each([
  ['', 'has 12 letters and digits, but this one has 0'],
  ['7QK4-FXM2-91T', 'this one has 11'],
  ['7QK4-FXM2-91TDD', 'this one has 13'],
  ['7QK4-UXM2-91TD', 'character 5 cannot'],
  ['7QK4-FXM2-91Tß', 'character 12 cannot'],
])('refuses %j', (text, message) => expect(() => parseJoinCode(text)).toThrow(message))
