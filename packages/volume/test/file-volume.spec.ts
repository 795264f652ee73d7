import {
  blockVolumeCases,
  type BlockVolumeSetup,
  VOLUME_BLOCKS_MIN,
} from '@mycelium/interface/testing'
import { describe, it } from 'vitest'
import { BLOCK_BYTES } from '../src/constants.ts'
import { losePower, memoryFiles, type Opened, openUnreliable } from './file-volume-kit.ts'

async function setup(): Promise<BlockVolumeSetup> {
  const size = VOLUME_BLOCKS_MIN * BLOCK_BYTES
  const files = memoryFiles()
  const lost = new AbortController()
  let [epoch, isKept] = [1n, false]
  let opened: Opened = openUnreliable(
    files,
    {
      sizeBytes: size,
      writer: { epoch, lost: lost.signal },
    },
    true,
  )
  return {
    volume: opened.volume,
    restart: async ({ isReadOnly = false } = {}) => {
      const { sizeBytes } = opened.volume
      await losePower(opened, () => (isKept = !isKept))
      const writer = isReadOnly ? undefined : { epoch: ++epoch }
      opened = openUnreliable(files, { sizeBytes, writer })
      return opened.volume
    },
    fence: async () => lost.abort(),
    setFlushFailing: (isFailing) => void (opened.image.isSyncFailing = isFailing),
    fill: () => void (opened.image.isFull = opened.sums.isFull = true),
    rot: async (offset) => await opened.image.rot(offset),
    [Symbol.asyncDispose]: async () => await opened.volume[Symbol.asyncDispose](),
  }
}

describe('a file-backed volume meets the BlockVolume contract', () => {
  for (const { name, run } of blockVolumeCases) it(name, () => run(setup))
})
