import { describe, expect, it } from 'vitest'
import { ByteReader, ByteWriter, UINT64_MAX, utf8Length, WireError } from '../src/core.ts'

const BYTES_MAX = 100

function written(write: (writer: ByteWriter) => void): readonly number[] {
  const writer = new ByteWriter(1)
  write(writer)
  expect(writer.length).toBe(writer.result.length)
  return [...writer.result]
}

function reader(...bytes: readonly number[]): ByteReader {
  return new ByteReader(Uint8Array.from(bytes), BYTES_MAX)
}

describe('numbers', () => {
  it.each([
    [0, [0]],
    [127, [127]],
    [128, [0x80, 1]],
    [2 ** 32, [0x80, 0x80, 0x80, 0x80, 0x10]],
    [Number.MAX_SAFE_INTEGER, [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xf]],
  ])('use seven bits per byte, lowest first, as a number and as a bigint: %d', (value, bytes) => {
    expect(written((writer) => writer.number(value))).toEqual(bytes)
    expect(written((writer) => writer.bigint(BigInt(value)))).toEqual(bytes)
    expect(reader(...bytes).number()).toBe(value)
    expect(reader(...bytes).bigint()).toBe(BigInt(value))
  })

  it.each([
    [2n ** 49n - 1n, 7],
    [2n ** 49n, 8],
    [2n ** 53n, 8],
    [UINT64_MAX - 1n, 10],
    [UINT64_MAX, 10],
  ])('go up to 64 bits as bigints: %d', (value, length) => {
    const bytes = written((writer) => writer.bigint(value))
    expect(bytes).toHaveLength(length)
    expect(reader(...bytes).bigint()).toBe(value)
  })

  it.each([-1, 0.5, 2 ** 53, Number.NaN])('must be integers of at most 53 bits: %d', (value) => {
    expect(() => new ByteWriter().number(value)).toThrow(/^value must be .*, got /)
  })

  it.each([-1n, UINT64_MAX + 1n])('must have at most 64 bits as bigints: %d', (value) => {
    expect(() => new ByteWriter().bigint(value)).toThrow(/^value must be .*, got /)
  })

  it.each([
    ['nothing', []],
    ['cut off', [0x80]],
    ['not in the shortest form', [0x80, 0]],
    ['not in the shortest form, with 49 bits', [...new Array(7).fill(0x80), 0]],
    ['not in the shortest form, with 56 bits', [...new Array(8).fill(0x80), 0]],
    ['65 bits', [...new Array(9).fill(0xff), 2]],
    ['without end', new Array(99).fill(0x80)],
  ])('are refused: %s', (_, bytes) => {
    expect(() => reader(...bytes).number()).toThrow(WireError)
    expect(() => reader(...bytes).bigint()).toThrow(WireError)
  })

  it("are refused above the reader's limit", () => {
    expect(reader(200, 1).number(200)).toBe(200)
    expect(() => reader(201, 1).number(200)).toThrow(WireError)
    expect(reader(200, 1).bigint(200n)).toBe(200n)
    expect(() => reader(201, 1).bigint(200n)).toThrow(WireError)
    expect(() => reader(2).flag()).toThrow(WireError)
    expect(() => reader(2).oneOf(['a', 'b'])).toThrow(WireError)
  })
})

describe('text', () => {
  const bounds = { min: 1, max: 4 }

  it.each([
    ['', 0],
    ['a', 1],
    ['é', 2],
    ['€', 3],
    ['\uffff', 3],
    ['💡', 4],
    ['\ufeffa', 4],
    ['a💡é', 7],
    ['\ud83d', undefined],
    ['\udca1', undefined],
    ['\udca1\ud83d', undefined],
    ['a\ud83da', undefined],
  ])('is prefixed with its UTF-8 length: %j', (text, length) => {
    expect(utf8Length(text)).toBe(length)
    const write = (): readonly number[] => written((writer) => writer.text(text, { max: 9 }))
    if (length === undefined) return expect(write).toThrow(RangeError)
    const bytes = [...new TextEncoder().encode(text)]
    expect(write()).toEqual([length, ...bytes])
    expect(reader(length, ...bytes).text({ max: 9 })).toBe(text)
  })

  it('is refused outside its length limits, by both writer and reader', () => {
    for (const text of ['', 'abcde', '💡a']) {
      expect(() => new ByteWriter().text(text, bounds)).toThrow(/^text must have 1..4 bytes, got /)
      const bytes = written((writer) => writer.text(text, { max: 9 }))
      expect(() => reader(...bytes).text(bounds)).toThrow(WireError)
    }
  })

  it.each([
    ['cut off', [2, 97]],
    ['not UTF-8', [1, 0xff]],
    ['half a surrogate pair', [3, 0xed, 0xa0, 0x80]],
  ])('is refused: %s', (_, bytes) => {
    expect(() => reader(...bytes).text(bounds)).toThrow(WireError)
  })

  it.each([64, 65, 1_000])('of %d letters is written as it is', (length) => {
    const text = 'x'.repeat(length)
    const writer = new ByteWriter(1)
    writer.text(text, { max: length })
    expect(new ByteReader(writer.result, 2_000).text({ max: length })).toBe(text)
  })
})

describe('data', () => {
  it('is read as a copy or as a view', () => {
    const bytes = Uint8Array.from([2, 7, 8, 1, 9])
    const one = new ByteReader(bytes, BYTES_MAX)
    const [copy, view] = [one.bytes(2), one.view(1)]
    expect([one.at, [...copy], [...view]]).toEqual([5, [7, 8], [9]])
    one.end()
    bytes.fill(0)
    expect([[...copy], [...view]]).toEqual([[7, 8], [0]])
  })

  it('is a plain array even when read from a Buffer, whose slice() does not copy', () => {
    const bytes = Buffer.from([0, 2, 7, 8, 1, 9]).subarray(1)
    const one = new ByteReader(bytes, BYTES_MAX)
    const [copy, view] = [one.bytes(2), one.view(1)]
    bytes.fill(0)
    expect([copy, view]).toEqual([Uint8Array.from([7, 8]), Uint8Array.from([0])])
  })

  it('is refused when truncated, over a limit, or followed by extra bytes', () => {
    expect(() => reader(2, 7).bytes(9)).toThrow(WireError)
    expect(() => reader(2, 7).view(9)).toThrow(WireError)
    expect(() => reader(2, 7, 8).bytes(1)).toThrow(WireError)
    expect(() => reader(0).end()).toThrow(WireError)
    expect(() => new ByteReader(new Uint8Array(BYTES_MAX + 1), BYTES_MAX)).toThrow(WireError)
  })

  it('has lists no longer than their limit or than the remaining bytes', () => {
    const list = (max: number): readonly number[] => {
      return written((writer) => writer.list(max, [5, 6], (value) => writer.number(value)))
    }
    expect(list(2)).toEqual([2, 5, 6])
    expect(() => list(1)).toThrow(RangeError)
    const read = (max: number, bytes: readonly number[]): readonly number[] => {
      const one = reader(...bytes)
      return one.list(max, (at) => 10 * at + one.number())
    }
    expect(read(2, [2, 5, 6])).toEqual([5, 16])
    expect(() => read(1, [2, 5, 6])).toThrow(WireError)
    expect(() => read(1_000, [200, 1, 6])).toThrow(WireError)
  })
})
