import { expect, test } from 'vitest'
import {
  CONSOLE_BYTES_MAX,
  CONSOLE_LINES_MAX,
  ConsoleTail,
} from '../../../src/core/supervisor/console-tail.ts'

const numbered = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `line ${from + index}`)

test('a reader that follows the cursor gets each line once', () => {
  const tail = new ConsoleTail('a')
  expect(tail.read()).toEqual({ lines: [], next: 'a.0', missed: 0 })
  tail.push(['1', '2'])
  const first = tail.read()
  expect(first).toEqual({ lines: ['1', '2'], next: 'a.2', missed: 0 })
  expect(tail.read(first.next).lines).toEqual([])
  tail.push(['3'])
  expect(tail.read(first.next)).toEqual({ lines: ['3'], next: 'a.3', missed: 0 })
})

test('a cursor from another console returns all lines of this one', () => {
  const tail = new ConsoleTail('b')
  tail.push(['1', '2'])
  expect(tail.read('a.1')).toEqual({ lines: ['1', '2'], next: 'b.2', missed: 0 })
})

test.each(['', 'b', 'b.', 'b.x', 'b.-1', 'b.99', 'b.1e999', '.'])('tolerates %j', (after) => {
  const tail = new ConsoleTail('b')
  tail.push(['1'])
  const { lines, missed } = tail.read(after)
  expect(lines.length).toBeLessThanOrEqual(1)
  expect(missed).toBe(0)
})

test('the line count is limited, and a reader learns how many lines it missed', () => {
  const tail = new ConsoleTail('a')
  tail.push(numbered(0, CONSOLE_LINES_MAX))
  expect(tail.read()).toMatchObject({ lines: numbered(0, CONSOLE_LINES_MAX), missed: 0 })
  tail.push(['one more'])
  const { lines, missed } = tail.read('a.0')
  expect([lines.length, lines[0], lines.at(-1), missed]).toEqual([
    ...[CONSOLE_LINES_MAX, 'line 1', 'one more', 1],
  ])
})

test('the byte limit applies to the JSON-encoded size of the lines', () => {
  const tail = new ConsoleTail('a')
  // In JSON each character takes six bytes, and each line adds two quotes and a comma.
  const line = '\x01'.repeat((CONSOLE_BYTES_MAX / 4 - 4) / 6)
  const most = Math.floor(CONSOLE_BYTES_MAX / (6 * Math.floor(line.length) + 3))
  tail.push(Array.from({ length: most }, () => line))
  expect(tail.read()).toMatchObject({ missed: 0 })
  tail.push([line])
  const { lines, missed } = tail.read('a.0')
  expect([lines.length, missed]).toEqual([most, 1])
  expect(Buffer.byteLength(JSON.stringify(lines))).toBeLessThanOrEqual(CONSOLE_BYTES_MAX + 2)
})
