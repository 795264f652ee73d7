import { crc32 } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ByteWriter } from '../src/core/bytes.ts'
import { beginFrame, endFrame, type FrameFormat, readFrames } from '../src/core/log-frames.ts'
import { LogCorruptError } from '../src/index.ts'

const RUNS = 1_000
const SECTOR_BYTES = 512

/** Formats whose alignment makes frames share a sector, start at one, or fill several. */
const formats = fc
  .tuple(fc.constantFrom(32, 512, 1_024), fc.integer({ min: 0, max: 2 ** 32 - 1 }))
  .map(([alignment, salt]): FrameFormat => ({ checksum: crc32, salt, alignment }))
/** Contents without zeros, because a sector of zeros would look unwritten. */
const contents = fc.array(fc.uint8Array({ min: 1, maxLength: 1_300 }), { maxLength: 5 })
const first = fc.maxSafeNat().map((number) => Math.min(number, Number.MAX_SAFE_INTEGER - 10))

function fileOf(
  list: readonly Uint8Array[],
  { format, number }: { readonly format: FrameFormat; readonly number: number },
): Buffer {
  const writer = new ByteWriter()
  return Buffer.concat(
    list.map((content, at) => {
      beginFrame(writer)
      writer.raw(content)
      return endFrame(writer, { format, number: number + at }).slice()
    }),
  )
}

function read(
  bytes: Uint8Array,
  { format, number }: { readonly format: FrameFormat; readonly number: number | undefined },
): { readonly contents: readonly Uint8Array[]; readonly end: number } {
  const { frames, end } = readFrames(bytes, { format, file: 'f', begin: 0, number })
  return { contents: frames.map(({ content }) => Uint8Array.from(content)), end }
}

describe('frames in a file', () => {
  it('round-trip wherever the file is truncated, and the truncation is reported', async () => {
    await fc.assert(
      fc.property(formats, contents, first, fc.nat(), (format, list, number, cut) => {
        const whole = fileOf(list, { format, number })
        const file = whole.subarray(0, cut % (whole.length + 1))
        const found = read(file, { format, number })
        expect(found.contents).toEqual(list.slice(0, found.contents.length))
        expect(found.end).toBe(fileOf(found.contents, { format, number }).length)
        expect(file.length).toBeLessThan(
          fileOf(list.slice(0, found.contents.length + 1), { format, number }).length + 1,
        )
      }),
      { numRuns: RUNS },
    )
  })

  it('a flipped bit is corruption unless it is in the padding, and is never returned', async () => {
    await fc.assert(
      fc.property(formats, contents, fc.nat(), fc.nat(7), (format, list, where, bit) => {
        const all = [...list, Uint8Array.of(1)]
        const file = fileOf(all, { format, number: 1 })
        const at = where % file.length
        file[at] = (file[at] ?? 0) ^ (1 << bit)
        let found
        try {
          found = read(file, { format, number: 1 })
        } catch (error) {
          expect(error).toBeInstanceOf(LogCorruptError)
          return
        }
        expect(found.contents).toEqual(all)
      }),
      { numRuns: RUNS },
    )
  })

  it('any unwritten sectors in the last frame make it torn', async () => {
    await fc.assert(
      fc.property(formats, contents, fc.nat(2 ** 12 - 1), (format, list, unwritten) => {
        const last = new Uint8Array(1_700).fill(7)
        const before = fileOf(list, { format, number: 1 })
        const file = Buffer.concat([
          fileOf([...list, last], { format, number: 1 }),
          Buffer.alloc(999),
        ])
        let isTorn = false
        for (let at = before.length, sector = 0; at < file.length - 999; sector++) {
          const next = Math.min(file.length - 999, at + SECTOR_BYTES - (at % SECTOR_BYTES))
          if ((unwritten >> sector) & 1) {
            file.fill(0, at, next)
            isTorn = true
          }
          at = next
        }
        const found = read(file, { format, number: 1 })
        expect(found.contents).toEqual(isTorn ? list : [...list, last])
        expect(found.end).toBe(isTorn ? before.length : file.length - 999)
      }),
      { numRuns: RUNS },
    )
  })

  it('a frame that ends with zeros is not mistaken for a torn one', () => {
    const format = { checksum: crc32, salt: 5, alignment: 512 }
    const content = new Uint8Array(700)
    content.fill(1, 0, 480)
    const file = fileOf([content], { format, number: 1 })
    file[100] = 2
    expect(() => read(file, { format, number: 1 })).toThrow('f is damaged at byte 0')
  })

  it('a torn frame followed by a later one was durable, so it is corruption', () => {
    const format = { checksum: crc32, salt: 5, alignment: 512 }
    const list = [1, 2, 3].map((byte) => new Uint8Array(600).fill(byte))
    const file = fileOf(list, { format, number: 8 })
    file.fill(0, 1_024, 1_536)
    expect(() => read(file, { format, number: 8 })).toThrow(
      'f is damaged at byte 1024: record 10 follows at byte 2048',
    )
  })

  it('a missing or misplaced frame is detected', () => {
    const format = { checksum: crc32, salt: 5, alignment: 512 }
    const [one, two, three] = [1, 2, 3].map((byte) => {
      return fileOf([new Uint8Array(9).fill(byte)], { format, number: byte })
    }) as [Buffer, Buffer, Buffer]
    const wrong = 'f is damaged at byte 512: expected record 2, found 3'
    expect(() => read(Buffer.concat([one, three]), { format, number: 1 })).toThrow(wrong)
    expect(() => read(Buffer.concat([one, three, two]), { format, number: 1 })).toThrow(wrong)
    expect(() => read(Buffer.concat([two, three]), { format, number: 1 })).toThrow(LogCorruptError)
    expect(read(Buffer.concat([two, three]), { format, number: undefined }).contents).toHaveLength(
      2,
    )
  })

  it('a payload that imitates a frame is not read as one, because it lacks the salt', () => {
    const format = { checksum: crc32, salt: 5, alignment: 512 }
    const forged = fileOf([new Uint8Array(30).fill(9)], {
      format: { ...format, salt: 6 },
      number: 9,
    })
    const content = Buffer.concat([new Uint8Array(492).fill(1), forged, new Uint8Array(9).fill(1)])
    const file = fileOf([Uint8Array.of(1), content], { format, number: 1 })
    file.fill(0, 512, 1_024)
    expect(read(file, { format, number: 1 })).toEqual({ contents: [Uint8Array.of(1)], end: 512 })
    const betrayed = fileOf([new Uint8Array(30).fill(9)], { format, number: 9 })
    betrayed.copy(file, 1_024)
    expect(() => read(file, { format, number: 1 })).toThrow('record 9 follows at byte 1024')
  })
})
