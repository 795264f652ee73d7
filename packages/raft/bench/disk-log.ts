/**
 * Measures durable appends to the Raft log with 1, 16 and 256 in flight, against a bare loop that
 * appends the same bytes to a file and calls `fdatasync` after each batch. It also measures framing
 * against a copy and a checksum. Samples alternate, on the disk of `TMPDIR`.
 */
import { fdatasync, write } from 'node:fs'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { median, spread } from '@mycelium/test-support/statistics'
import { LogWriter } from '../src/core/log-writer.ts'
import { formatOf } from '../src/disk/disk-format.ts'
import { type DiskLog, encodeRecord, type LogRecord, openDiskLog } from '../src/index.ts'

const SAMPLES = 31
/** The duration of one sample. */
const SAMPLE_MS = 100
const SMALL_BYTES = 100
const LARGE_BYTES = 64 * 2 ** 10
/** The records per frame and frames per sample in the CPU-only framing benchmark. */
const FRAMED_RECORDS = 256
const FRAMES = 40

function recordOf(index: number, bytes: number): LogRecord {
  const data = new Uint8Array(bytes).fill(index)
  return { entries: [{ kind: 'normal', term: 1, index, data }] }
}

/** Returns the appends per second with `waiting` appends in flight. */
function appendRate(log: DiskLog, waiting: number, bytes: number): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>()
  const startedAt = performance.now()
  let [done, underWay] = [0, 0]
  const next = (): void => {
    underWay++
    log.append(recordOf(++lastIndex, bytes), true, () => {
      underWay--
      done++
      if (performance.now() - startedAt < SAMPLE_MS) next()
      else if (underWay === 0) resolve((done * 1e3) / (performance.now() - startedAt))
    })
  }
  for (let count = 0; count < waiting; count++) next()
  return promise
}
let lastIndex = 0

/** Returns the records per second of the bare loop, which writes and syncs `together` at a time. */
async function bareRate(folder: string, together: number, bytes: number): Promise<number> {
  const lot = Buffer.alloc(together * encodeRecord(recordOf(1e6, bytes)).length, 1)
  const path = join(folder, 'bare')
  const file = await open(path, 'w')
  const { promise, resolve, reject } = Promise.withResolvers<number>()
  const startedAt = performance.now()
  let lots = 0
  const next = (): void => {
    write(file.fd, lot, 0, lot.length, lots * lot.length, (writeError) => {
      if (writeError !== null) return reject(writeError)
      fdatasync(file.fd, (syncError) => {
        if (syncError !== null) return reject(syncError)
        lots++
        const ms = performance.now() - startedAt
        if (ms < SAMPLE_MS) next()
        else resolve((lots * together * 1e3) / ms)
      })
    })
  }
  next()
  try {
    return await promise
  } finally {
    await file.close()
    await rm(path)
  }
}

interface Pair {
  readonly name: string
  readonly unit: string
  readonly ours: () => number | Promise<number>
  readonly peerName: string
  readonly peer: () => number | Promise<number>
}

async function compare({ ours, peer, ...names }: Pair): Promise<object> {
  const found: { readonly ours: number[]; readonly peer: number[] } = { ours: [], peer: [] }
  for (let sample = 0; sample < SAMPLES; sample++) {
    found.ours.push(await ours())
    found.peer.push(await peer())
  }
  return {
    ...names,
    samples: SAMPLES,
    ours: median(found.ours),
    oursSpread: spread(found.ours),
    peer: median(found.peer),
  }
}

async function appends(): Promise<readonly object[]> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-raft-bench-'))
  const peerName = 'write and fdatasync of as many at once'
  try {
    await using log = await openDiskLog({ folder: join(folder, 'log') })
    const figures: object[] = []
    for (const waiting of [1, 16, 256]) {
      figures.push(
        await compare({
          name: `${SMALL_BYTES} bytes, ${waiting} waiting`,
          unit: 'appends/s',
          ours: () => appendRate(log, waiting, SMALL_BYTES),
          peerName,
          peer: () => bareRate(folder, waiting, SMALL_BYTES),
        }),
      )
    }
    const mbPerSecond = LARGE_BYTES / 1e6
    figures.push(
      await compare({
        name: `${LARGE_BYTES >> 10} KiB, 16 waiting`,
        unit: 'MB/s',
        ours: async () => mbPerSecond * (await appendRate(log, 16, LARGE_BYTES)),
        peerName,
        peer: async () => mbPerSecond * (await bareRate(folder, 16, LARGE_BYTES)),
      }),
    )
    return figures
  } finally {
    await rm(folder, { recursive: true })
  }
}

/** Returns the CPU time of `frame` per record, in microseconds. */
function framingUs(frame: (records: readonly LogRecord[]) => void): number {
  const records = Array.from({ length: FRAMED_RECORDS }, (_, at) => recordOf(at + 1, SMALL_BYTES))
  const before = process.cpuUsage()
  for (let count = 0; count < FRAMES; count++) frame(records)
  const { user, system } = process.cpuUsage(before)
  return (user + system) / (FRAMES * FRAMED_RECORDS)
}

function framing(): Promise<object> {
  const format = formatOf({ diskId: '0'.repeat(16), salt: 1 })
  const hardState = { term: 1, vote: undefined, commit: 0 }
  const position = { segment: 1, offset: format.alignment, frame: 1 }
  const found = { hardState, snapshots: [], keepFrom: 1, segments: [], position }
  const writer = new LogWriter({ format, segmentBytes: 2 ** 24 }, found)
  return compare({
    name: `framing of ${FRAMED_RECORDS} records of ${SMALL_BYTES} bytes`,
    unit: 'us/record',
    ours: () =>
      framingUs((records) => {
        writer.place(records.map((record) => ({ type: 'record', record }) as const))
      }),
    peerName: 'encoding, one copy and one sum',
    peer: () =>
      framingUs((records) => {
        crc32(Buffer.concat(records.map(encodeRecord)))
      }),
  })
}

export async function bench(): Promise<readonly object[]> {
  return [...(await appends()), await framing()]
}
