import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { SourceTrimmer } from '../src/source-trimmer.ts'

it('frees the buffers of a large checkpoint once, and only when the writer is idle', async () => {
  const clock = createVirtualClock()
  let frees = 0
  const source = { trim: async () => {}, freeBuffers: async () => void frees++ }
  const trimmer = new SourceTrimmer(clock, source)
  const checkpoint = async (pages: number, flightMs: number, idleMs: number): Promise<number> => {
    trimmer.cancel()
    trimmer.sealed(pages)
    await clock.advance(flightMs)
    trimmer.acknowledged()
    await clock.advance(idleMs)
    return frees
  }
  expect(await checkpoint(10, 1, 5_000)).toBe(0)
  expect(await checkpoint(5_000, 1, 900)).toBe(0)
  expect(await checkpoint(5_000, 3_000, 900)).toBe(0)
  expect(await checkpoint(10, 1, 5_000)).toBe(1)
  expect(await checkpoint(10, 1, 5_000)).toBe(1)
})
