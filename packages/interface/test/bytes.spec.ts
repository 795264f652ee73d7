import { describe, expect, it } from 'vitest'
import { compareBytes, concatBytes, equalBytes, FrameSplitter, joinBytes } from '../src/bytes.ts'

const of = (...bytes: number[]): Uint8Array => Uint8Array.from(bytes)

it('concatBytes always copies, and joinBytes only several parts', () => {
  const part = of(1, 2)
  expect(concatBytes([part]).buffer).not.toBe(part.buffer)
  expect(joinBytes([part])).toBe(part)
  expect(joinBytes([part, of(), of(3)])).toEqual(of(1, 2, 3))
  expect(joinBytes([])).toEqual(of())
})

it('bytes compare lexicographically', () => {
  const sorted = [of(), of(1), of(1, 0), of(1, 255), of(2)]
  expect(sorted.toReversed().sort(compareBytes)).toEqual(sorted)
  expect([of(1), of(1, 0), of(2), undefined].map((one) => equalBytes(of(1), one))).toEqual([
    true,
    false,
    false,
    false,
  ])
})

describe('FrameSplitter', () => {
  /** A header is a type and a length. */
  const format = { headerBytes: 2, bodyBytesOf: (header: DataView) => header.getUint8(1) }
  const stream = of(7, 2, 1, 2, 8, 0, 9, 3, 3, 4, 5, 6, 0)

  it.each([{}, { isCopied: true }, { isGrown: true }])(
    'finds all frames wherever the stream is cut (%o)',
    (options) => {
      for (let first = 0; first <= stream.length; first++) {
        for (let second = first; second <= stream.length; second++) {
          const splitter = new FrameSplitter({ ...format, ...options })
          const chunks = [stream.slice(0, first), stream.slice(first, second), stream.slice(second)]
          const frames = chunks.flatMap((chunk) => {
            const found = Array.from(splitter.push(chunk), (body) => [
              splitter.header.getUint8(0),
              ...body,
            ])
            chunk.fill(255) // The splitter must not keep the chunk.
            return found
          })
          expect(frames).toEqual([[7, 1, 2], [8], [9, 3, 4, 5], [6]])
        }
      }
    },
  )

  it('yields views of a chunk, unless the format asks for copies', () => {
    const [view] = new FrameSplitter(format).push(stream)
    const [copy] = new FrameSplitter({ ...format, isCopied: true }).push(stream)
    expect(view?.buffer).toBe(stream.buffer)
    expect(copy?.buffer.byteLength).toBe(2)
  })

  it('takes no memory for a header alone if the body is grown', () => {
    // No machine could allocate this.
    const huge = { ...format, bodyBytesOf: () => Number.MAX_SAFE_INTEGER }
    expect([...new FrameSplitter({ ...huge, isGrown: true }).push(of(7, 2, 1))]).toEqual([])
    expect(() => [...new FrameSplitter(huge).push(of(7, 2, 1))]).toThrow(RangeError)
  })

  it('refuses a frame by its header alone', () => {
    const bodyBytesOf = (): never => {
      throw new RangeError('too long')
    }
    expect(() => [...new FrameSplitter({ ...format, bodyBytesOf }).push(of(7, 2))]).toThrow(
      'too long',
    )
  })
})
