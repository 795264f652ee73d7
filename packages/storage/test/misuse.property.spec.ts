/** Calls each public entry with wrong types, twice, and after closing. */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { createUptimeClock } from '@mycelium/interface/system'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { ABORTABLE, type Calls, checkMisuse, filesIn } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { REGION_BYTES } from '../src/core/disk-history/disk-history.ts'
import { DiskMap } from '../src/core/disk-history/disk-map.ts'
import * as library from '../src/index.ts'
import { A, B, ID, Network } from './storage-kit.ts'

const SIZE = 16 * 4096
const BLOCK = Buffer.alloc(4096, 1)
const SNAPSHOT = { id: 'first', sizeBytes: SIZE }
const WRITING = { ...ABORTABLE, fua: true }

let network: Network
let namesCount = 0
const newName = (): string => `new${namesCount++}`

beforeEach(async () => {
  network = await Network.of([A, B])
  await network.engine(A).create(ID, { sizeBytes: SIZE }, [A])
  await using volume = await network.open(A)
  await volume.write(0, Buffer.alloc(SIZE, 7), { fua: true })
  await volume.takeSnapshot(SNAPSHOT.id)
})
afterEach(() => network[Symbol.asyncDispose]())

/** Returns node A without its engine, as a cluster for `openStorage`. */
async function freeCluster(): Promise<library.StorageCluster> {
  await network.release()
  const { engine, channels, leases } = network.nodes.get(A)!
  await engine.stop()
  const clock = createUptimeClock()
  const state = { range: async () => ({ revision: 0n, items: [], more: false }) }
  return { self: A, members: [A, B], channels, leases, clock, state, ready: () => leases.ready() }
}

/** Returns the blocks of A's replicas. Their other files also change when nothing is written. */
const images = (): Promise<unknown> => filesIn(network.root, /[/](?:disk|web)[.]\w+[/]image$/)

/** Returns a function that reads the volume while it is open, and its files afterwards. */
const contentOf = (volume: BlockVolume) => async (isClosed: boolean) => {
  if (isClosed) return await images()
  const bytes = Buffer.alloc(volume.sizeBytes)
  await volume.read(0, bytes)
  return hash('sha256', bytes)
}

const READS: Calls = { read: [0, Buffer.alloc(4096), ABORTABLE], extents: [0, 4096, ABORTABLE] }
const VOLUME: Calls = {
  ...READS,
  write: [0, BLOCK, WRITING],
  writeZeroes: [4096, 4096, { ...WRITING, unmap: false }],
  discard: [8192, 4096, ABORTABLE],
  flush: [ABORTABLE],
  resize: [2 * SIZE, ABORTABLE],
  scrub: [ABORTABLE],
  moveTo: [[A], { ...ABORTABLE, scrubsSnapshots: false }],
  takeSnapshot: { args: () => [newName(), ABORTABLE] },
  rollBack: { args: [SNAPSHOT, { ...ABORTABLE, on: [A] }], accepts: ['0.unknownOption'] },
}

test('the exports', async () => {
  const cluster = await freeCluster()
  const candidate = { node: A, nodeClass: 'hypha', zone: '', freeBytes: SIZE, load: 0 }
  const trust = new (class {
    scoreOf = (): number => 1
  })()
  const placing = { args: [{ sizeBytes: SIZE, copies: 1 }, [candidate], trust], accepts: ['1.0'] }
  const { channels, leases } = cluster
  const directory = (): string => join(network.root, newName())
  await checkMisuse({
    target: library,
    calls: {
      openStorage: { args: () => [{ ...ABORTABLE, directory: directory(), cluster, slowMs: 500 }] },
      createEmbeddedEngine: {
        args: () => [
          { channels, leases },
          { self: A, folder: directory(), slowMs: 500, boot: 'b', lanes: { hosts: ['::1'] } },
        ],
        use: (engine: library.EmbeddedEngine) => engine.start(),
      },
      placeCopies: placing,
      placeReplicas: placing,
      chunksOf: { args: [new DiskMap(SIZE, REGION_BYTES), SIZE], use: Array.from, accepts: ['0'] },
      groupChunks: { args: [[1, 2]], use: Array.from, accepts: ['0'] },
      readChunks: { args: [createMemoryDisk({ sizeBytes: SIZE }).open({}), [0]], accepts: ['0'] },
      sumOfChunk: { args: [{ bytes: BLOCK }], accepts: ['0.unknownOption'] },
      readBootId: [],
      RegionMarks: 'its constructor is private',
    },
  })
})

test('region marks', async () => {
  const path = join(network.root, 'marks')
  const open = [path, SIZE, library.StorageFormatError] as const
  await checkMisuse({ target: library.RegionMarks, calls: { open }, isPartial: true })
  const change = [() => new DiskMap(SIZE, REGION_BYTES)]
  await checkMisuse({ target: await library.RegionMarks.open(...open), calls: { change } })
})

test('a storage', async () => {
  const cluster = await freeCluster()
  const storage = await library.openStorage({ directory: network.root, cluster })
  const create = { sizeBytes: SIZE, replicas: 1, replicasMin: 1 }
  const options = { ...ABORTABLE, create, nbd: false, ttlMs: 60_000, wait: true }
  await checkMisuse({
    target: storage,
    stored: images,
    calls: { open: { args: ['web', options] }, list: [ABORTABLE], ready: [ABORTABLE] },
  })
})

test('a volume of a storage', async () => {
  await using storage = await library.openStorage({
    directory: network.root,
    cluster: await freeCluster(),
  })
  const volume = await storage.open('web', { create: { sizeBytes: SIZE, replicas: 1 }, nbd: true })
  await volume.takeSnapshot(SNAPSHOT.id)
  await checkMisuse({ target: volume, stored: contentOf(volume), calls: VOLUME })
})

test('an engine', async () => {
  const engine = network.engine(A)
  const { writer } = network
  await engine.create('other', { sizeBytes: SIZE }, [A])
  const opening = { ...ABORTABLE, isMaintenance: false, away: [B] }
  await checkMisuse({
    target: engine,
    stored: images,
    calls: {
      start: [ABORTABLE],
      create: { args: () => [newName(), { sizeBytes: SIZE, copiesMin: 1 }, [A], ABORTABLE] },
      status: [ID, ABORTABLE],
      acquire: {
        args: ['other', { ...ABORTABLE, ttlMs: 60_000, wait: false }],
        end: (lease: NonNullable<typeof writer>) => lease.release(),
      },
      open: { args: [ID, { writer }, opening] },
      attach: [ID, writer, opening],
      discardBrokenCopy: [ID, ABORTABLE],
      remove: ['other', ABORTABLE],
    },
  })
})

test('a volume of an engine', async () => {
  const volume = await network.open(A)
  const calls = { ...VOLUME, requireBlockKey: 'is not part of ReplicatedVolume' }
  await checkMisuse({ target: volume, stored: contentOf(volume), calls })
})

test('snapshots', async () => {
  const { snapshots } = network.engine(A)
  const options = { ...ABORTABLE, on: [A] }
  const disk = await snapshots.open(ID, SNAPSHOT)
  const refused = { args: [0, 4096] }
  await checkMisuse({
    target: disk,
    stored: images,
    calls: {
      ...READS,
      changesSince: [SNAPSHOT.id, ABORTABLE],
      flush: [ABORTABLE],
      ...{ write: refused, writeZeroes: refused, discard: refused, resize: refused },
    },
  })
  await checkMisuse({
    target: snapshots,
    stored: images,
    calls: {
      list: [ID, options],
      open: [ID, SNAPSHOT, options],
      remove: [ID, SNAPSHOT.id, options],
      ...{ read: 'is internal', scrub: 'is internal' },
    },
  })
})
