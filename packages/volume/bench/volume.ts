/**
 * Measures a file volume's CPU overhead over a plain file, the cost of checksums alone, and that of
 * a snapshot. Runs alternate and use the page cache, where the overhead matters most. The files are
 * in `TMPDIR`.
 */
import { read, write } from 'node:fs'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { median, spread } from '@mycelium/test-support/statistics'
import { sumOf } from '../src/block-sums.ts'
import { CHUNK_BYTES } from '../src/constants.ts'
import { openFileVolume, openSnapshotVolume } from '../src/index.ts'

const SAMPLES = 21
const SNAPSHOT_SAMPLES = 7
/** The duration of one sample. */
const SAMPLE_MS = 100
const SIZE_BYTES = 2 ** 28

interface Pattern {
  readonly name: string
  readonly bytes: number
  readonly atOnce: number
  readonly isRandom: boolean
}
const PATTERNS = [
  { name: '4 KiB anywhere, 16 at once', bytes: 4_096, atOnce: 16, isRandom: true },
  { name: '1 MiB in a row, 4 at once', bytes: 2 ** 20, atOnce: 4, isRandom: false },
] as const satisfies readonly Pattern[]

interface Samples {
  readonly ours: readonly number[]
  readonly peer: readonly number[]
}

function figureOf(name: string, { ours, peer }: Samples, peerName: string): object {
  const ofPeer = { peerName, peer: median(peer) }
  const samples = ours.length
  return { name, unit: 'us', samples, ours: median(ours), oursSpread: spread(ours), ...ofPeer }
}

type Operation = (offset: number, buffer: Uint8Array) => Promise<void>

/** Returns the CPU time of one operation across all threads, in microseconds. */
async function costUs({ bytes, atOnce, isRandom }: Pattern, operation: Operation): Promise<number> {
  const places = SIZE_BYTES / bytes
  const startedAt = performance.now()
  const before = process.cpuUsage()
  let done = 0
  const worker = async (): Promise<void> => {
    const buffer = new Uint8Array(bytes).fill(7)
    while (performance.now() - startedAt < SAMPLE_MS) {
      const place = isRandom ? Math.floor(Math.random() * places) : done % places
      done++
      await operation(place * bytes, buffer)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, worker))
  const { user, system } = process.cpuUsage(before)
  return (user + system) / done
}

/** Returns the microseconds needed for one block's checksum. */
function sumUs(): number {
  const blocks = Array.from({ length: 256 }, (_, index) => new Uint8Array(4_096).fill(index + 1))
  const before = process.cpuUsage()
  for (let round = 0; round < 100; round++) for (const block of blocks) sumOf(block)
  const { user, system } = process.cpuUsage(before)
  return (user + system) / (100 * blocks.length)
}

/** Measures the time of a 4 KiB write to each chunk, without a snapshot and twice after one. */
async function snapshotFigures(folder: string): Promise<object[]> {
  const options = { sizeBytes: SIZE_BYTES, writer: { epoch: 1n } }
  await using volume = await openSnapshotVolume(folder, options)
  await volume.write(0, Buffer.alloc(SIZE_BYTES, 7))
  const chunks = SIZE_BYTES / CHUNK_BYTES
  const passUs = async (): Promise<number> => {
    await volume.flush()
    const startedAt = performance.now()
    let done = 0
    const worker = async (): Promise<void> => {
      const buffer = new Uint8Array(4_096).fill(9)
      // An odd step visits every chunk once.
      while (done < chunks) await volume.write(((done++ * 1_237) % chunks) * CHUNK_BYTES, buffer)
    }
    await Promise.all(Array.from({ length: 16 }, worker))
    return (1_000 * (performance.now() - startedAt)) / chunks
  }
  const found: Record<'peer' | 'first' | 'later', number[]> = { peer: [], first: [], later: [] }
  for (let sample = 0; sample < SNAPSHOT_SAMPLES; sample++) {
    found.peer.push(await passUs())
    await volume.takeSnapshot('held')
    found.first.push(await passUs())
    found.later.push(await passUs())
    await volume.removeSnapshot('held')
  }
  return (['first', 'later'] as const).map((pass) => {
    const samples = { ours: found[pass], peer: found.peer }
    return figureOf(`a ${pass} write to a chunk after a snapshot`, samples, 'without a snapshot')
  })
}

/** Measures what the support for snapshots costs a volume that has none. */
async function withoutSnapshotFigure(folder: string): Promise<object> {
  const options = { sizeBytes: SIZE_BYTES, writer: { epoch: 1n } }
  await using volume = await openSnapshotVolume(join(folder, 'layered'), options)
  await using plain = await openFileVolume(join(folder, 'plain'), options)
  for (const one of [volume, plain]) await one.write(0, Buffer.alloc(SIZE_BYTES, 7))
  const found = { ours: [] as number[], peer: [] as number[] }
  for (let sample = 0; sample < SAMPLES; sample++) {
    found.ours.push(await costUs(PATTERNS[0], (offset, buffer) => volume.write(offset, buffer)))
    found.peer.push(await costUs(PATTERNS[0], (offset, buffer) => plain.write(offset, buffer)))
  }
  return figureOf('write 4 KiB with openSnapshotVolume, no snapshot', found, 'openFileVolume')
}

export async function bench(): Promise<readonly object[]> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-volume-bench-'))
  const options = { sizeBytes: SIZE_BYTES, writer: { epoch: 1n } }
  const volume = await openFileVolume(join(folder, 'disk'), options)
  const file = await open(join(folder, 'bare'), 'w+')
  const { fd } = file
  type Done = (error: Error | null) => void
  const bare =
    (begin: (offset: number, buffer: Uint8Array, done: Done) => void): Operation =>
    (offset, buffer) =>
      new Promise((resolve, reject) => {
        begin(offset, buffer, (error) => {
          if (error === null) resolve()
          else reject(error)
        })
      })
  const bareWrite = bare((at, from, done) => write(fd, from, 0, from.length, at, done))
  const bareRead = bare((at, into, done) => read(fd, into, 0, into.length, at, done))
  try {
    const figures: object[] = []
    for (const pattern of PATTERNS) {
      for (const [name, ours, peer] of [
        ['write', (offset, buffer) => volume.write(offset, buffer), bareWrite],
        ['read', (offset, buffer) => volume.read(offset, buffer), bareRead],
      ] satisfies (readonly [string, Operation, Operation])[]) {
        const found: { readonly ours: number[]; readonly peer: number[] } = { ours: [], peer: [] }
        for (let sample = 0; sample <= SAMPLES; sample++) {
          const both = [await costUs(pattern, ours), await costUs(pattern, peer)] as const
          if (sample === 0) continue // this run creates the data that the others use
          found.ours.push(both[0])
          found.peer.push(both[1])
        }
        figures.push(figureOf(`${name}, ${pattern.name}`, found, 'the bare file'))
      }
    }
    const sums = { ours: [] as number[], peer: [] as number[] }
    for (let sample = 0; sample < SAMPLES; sample++) {
      sums.ours.push(sumUs())
      sums.peer.push(await costUs(PATTERNS[0], bareWrite))
    }
    figures.push(figureOf('the sum of 4 KiB', sums, 'writing them to the bare file'))
    figures.push(await withoutSnapshotFigure(folder))
    return [...figures, ...(await snapshotFigures(join(folder, 'snapshots')))]
  } finally {
    await volume[Symbol.asyncDispose]()
    await file.close()
    await rm(folder, { recursive: true })
  }
}
