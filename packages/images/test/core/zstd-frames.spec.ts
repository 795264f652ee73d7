import { randomBytes } from 'node:crypto'
import { constants, zstdCompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { ZstdFrames } from '../../src/core/zstd-frames.ts'

const params = { [constants.ZSTD_c_checksumFlag]: 1, [constants.ZSTD_c_contentSizeFlag]: 0 }
const FRAMES = [
  Buffer.from('5f2a4d18020000000102', 'hex'),
  ...[Buffer.alloc(0), randomBytes(300), Buffer.alloc(400_000)].flatMap((content) => [
    zstdCompressSync(content, { pledgedSrcSize: content.length } as object),
    zstdCompressSync(content, { params }),
  ]),
]
const ALL = Buffer.concat(FRAMES)

test('splits a stream into frames of all types', () => {
  expect([...new ZstdFrames().push(ALL)]).toEqual(FRAMES)
  expect(() => [...new ZstdFrames().push(Buffer.from('text'))]).toThrow(/damaged/)
})

test('a stream may end only at a frame boundary', () => {
  const frames = new ZstdFrames()
  for (const frame of FRAMES) {
    for (const [at, byte] of frame.entries()) {
      if (at > 0) expect(frames.end.bind(frames)).toThrow('it is truncated')
      expect([...frames.push(Uint8Array.of(byte))]).toEqual([Uint8Array.of(byte)])
    }
    frames.end()
  }
})
