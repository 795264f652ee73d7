import { expect, test } from 'vitest'
import { withoutBlocks } from '../../../src/core/qemu/head-pages.ts'
import { MigrationStreamError } from '../../../src/errors.ts'

const word = (flags: number) => [0, 0, 0, 0, 0, 0, flags >> 8, flags & 0xff]
const END = [...word(0x10), 0x7e, 0, 0, 0, 2]
const NEXT = [...END, 2, 0, 0, 0, 2]
/** The content of this page looks like the end of a section. */
const page = (block: string) => [
  ...[...word(0x08), block.length, ...Buffer.from(block)],
  ...Buffer.alloc(4_096, Buffer.from(END)),
]
const ZEROES = [...word(0x1022), 0]
const head = (...parts: number[][]) => Uint8Array.from([[1, 2], NEXT, ...parts, END].flat())

test('the pages of a block are removed, also where it continues in the next section', () => {
  const whole = head(page('rom'), page('video'), NEXT, ZEROES, word(0x200), page('acpi'), ZEROES)
  const rest = head(page('rom'), NEXT, word(0x200), page('acpi'), ZEROES)
  expect(withoutBlocks(whole, /video/)).toEqual(rest)
})

test('the command that pc-q35-10.0 sends between two sections is kept', () => {
  const last = [...END, 0x08, 0, 0x0b, 0, 0, 3, 0, 0, 0, 2]
  expect(withoutBlocks(head(last, page('video')), /video/)).toEqual(head(last))
})

test.for([head(word(0x40)), head(page('rom')).slice(0, 99), new Uint8Array(64)])(
  'a head in another format is refused: %#',
  (bytes) => expect(() => withoutBlocks(bytes, /video/)).toThrow(MigrationStreamError),
)
