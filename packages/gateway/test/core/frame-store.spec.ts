import { expect, test } from 'vitest'
import { FrameStore } from '../../src/core/frame-store.ts'

test('keeping a few frames of a large batch does not retain the whole batch', () => {
  const store = new FrameStore()
  const large = new Uint8Array(65_536)
  store.push({ bytes: large.subarray(100, 164), count: 1 })
  store.push({ bytes: large, count: 1 })
  expect(Array.from(store, ({ bytes }) => bytes.buffer.byteLength)).toEqual([64, 65_536])
  expect({ frames: store.frames, bytes: store.bytes }).toEqual({ frames: 2, bytes: 65_600 })
  store.shift()
  expect({ frames: store.frames, bytes: store.bytes }).toEqual({ frames: 1, bytes: 65_536 })
})
