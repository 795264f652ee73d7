import { expect, it } from 'vitest'
import { bytesText, displayed, durationText, sentence } from '../../web/core/text.ts'

const ID = `12D3KooW${'a'.repeat(44)}`

it.each([
  [ID, ID],
  [`${ID} is gone`, 'nuc-1 is gone'],
  ['\u001b[1;31mred\u001b[0m\r', 'red'],
  ['a: 1\r\nb: \r2\r\n', 'a: 1\nb: \\u000d2\n'],
  ['a\u202eb\u200f\u2066\0', 'a\\u202eb\\u200f\\u2066\\u0000'],
  ['<b>\tשלום\n', '<b>\tשלום\n'],
])('shows %j as %j', (text, shown) => {
  expect(displayed(text, new Map([[ID, 'nuc-1']]))).toBe(shown)
})

it('keeps the letter case of a name at the start of a sentence', () => {
  expect(['the disk is full', 'theo is off'].map(sentence)).toEqual([
    'The disk is full',
    'theo is off',
  ])
})

it('formats sizes and durations', () => {
  expect([0, 1_536, 2 ** 38].map((bytes) => bytesText(bytes))).toEqual([
    '0 B',
    '1.5 KiB',
    '256 GiB',
  ])
  expect([0.44, 612, 1_250, 3e8].map(durationText)).toEqual(['0.4 ms', '612 ms', '1.3 s', '3 days'])
})
