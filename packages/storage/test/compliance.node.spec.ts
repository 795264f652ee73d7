/** Runs the block volume compliance suite against a replicated volume. */
import type { NodeId } from '@mycelium/interface'
import {
  blockVolumeCases,
  type BlockVolumeSetup,
  VOLUME_BLOCKS_MIN,
} from '@mycelium/interface/testing'
import { describe, test } from 'vitest'
import { volumeEngineCases, type VolumeEngineSetup } from '../src/testing.ts'
import { A, B, C, ID, Network } from './storage-kit.ts'

async function engines(inTypeScript: readonly NodeId[]): Promise<VolumeEngineSetup> {
  const network = await Network.of([])
  for (const node of [A, B, C])
    await network.start(node, { dataPath: inTypeScript.includes(node) ? 'typescript' : 'auto' })
  return {
    engines: [network.engine(A), network.engine(B)],
    nodes: [B, C],
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  }
}

/** Every fault hits all replicas. The owner has none, so all I/O goes over channels. */
async function volume(): Promise<BlockVolumeSetup> {
  const sizeBytes = VOLUME_BLOCKS_MIN * 4096
  const network = await Network.of([B, C], sizeBytes)
  const { disks } = network
  await network.start(A)
  await network.engine(A).create(ID, { sizeBytes }, [B, C])
  return {
    volume: await network.open(A),
    restart: async ({ isReadOnly = false } = {}) => {
      await network.release()
      await network.losePower([B, C])
      return await (isReadOnly ? network.engine(A).open(ID, {}) : network.open(A))
    },
    fence: async () => void (await network.open(B)),
    setFlushFailing: (isFailing) => disks.forEach((disk) => (disk.isFlushFailing = isFailing)),
    fill: () => disks.forEach((disk) => (disk.isFull = true)),
    rot: (offset) => Promise.resolve(disks.forEach((disk) => disk.rot(offset))),
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  }
}

describe.for([{ nodes: [] }, { nodes: [B] }, { nodes: [A, B, C] }])(
  'VolumeEngine, in TypeScript on $nodes',
  ({ nodes }) => {
    for (const one of volumeEngineCases) test(one.name, () => one.run(() => engines(nodes)))
  },
)

describe('BlockVolume, except that a write waits for free space', () => {
  for (const one of blockVolumeCases) {
    if (!one.name.startsWith('without room')) test(one.name, () => one.run(volume))
  }
})
