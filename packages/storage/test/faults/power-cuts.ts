/**
 * Simulates power cuts. QEMU's `blklogwrites` logs each write and flush below the only replica's
 * file system. The disk is then rebuilt as of each flush, and must hold what had been acknowledged
 * to the users by then, and each snapshot that had been taken, unchanged.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import {
  closeSync,
  openSync,
  readFileSync,
  readSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import { createSeededRandom } from '@mycelium/simulator'
import type { Machine } from './machine.ts'
import type { Rig } from './rig.ts'
import { checkUnchanged, type HeldSnapshot, holdSnapshot } from './snapshots.ts'
import { kill, ROOT, run, until, withMounted } from './tools.ts'
import type { Durable } from './users.ts'

/**
 * The log has the format of Linux's dm-log-writes. The first sector holds the entry count at the
 * last flush. Each entry is a sector with its position, length and flags, followed by its data.
 */
const SECTOR_BYTES = 4096
const COUNT_AT = 16
const FLUSH = 1

const LOG = join(ROOT, 'log')
const REPLAYED = join(ROOT, 'replayed')
const LOGGED = join(ROOT, 'logged')

interface Sector {
  readonly offset: number
  readonly bytes: Uint8Array
}

/** The writes between two flushes, and the entry count up to and including the second flush. */
interface Batch {
  readonly sectors: readonly Sector[]
  readonly entries: number
}

interface Told {
  readonly durable: Durable
  readonly snapshots: readonly HeldSnapshot[]
  readonly entries: number
}

/** Yields after each power cut that was survived. */
export async function* tryPowerCuts(rig: Rig, cutsMax: number): AsyncGenerator<void> {
  const machine = rig.machines[2]
  const told = await record(rig, machine)
  const batches = [...batchesIn(readFileSync(LOG))]
  const cuts = batches.flatMap(({ entries }, at) => {
    const last = told.findLast((one) => one.entries <= entries)
    if (last === undefined) return []
    // A disk may also have written any of what came after the flush.
    const random = createSeededRandom(at)
    const some = batches[at + 1]?.sectors.filter(() => random.bytes(1)[0]! < 128) ?? []
    return (some.length > 0 ? [[], some] : [[]]).map((unflushed) => ({ ...last, at, unflushed }))
  })
  const stride = Math.ceil(cuts.length / cutsMax)
  const chosen = cuts.filter((_, index) => index % stride === Math.floor(stride / 2))
  assert(chosen.length > 0, 'the log has no flush')
  await machine.start()
  for (const [at, { sectors }] of batches.entries()) {
    apply(REPLAYED, sectors)
    for (const { durable, snapshots, unflushed } of chosen.filter((cut) => cut.at === at)) {
      await copy(REPLAYED, machine.disk)
      apply(machine.disk, unflushed)
      await machine.mount()
      await rig.verify(machine, durable)
      for (const held of snapshots) await checkUnchanged(rig, machine, held)
      await machine.unmount()
      yield
    }
  }
  await machine.format()
  await machine.mount()
}

/**
 * Records the write log. The replica is filled from another one, and that data must be durable too.
 */
async function record(rig: Rig, machine: Machine): Promise<Told[]> {
  await machine.kill()
  await machine.unmount()
  await copy(machine.disk, REPLAYED)
  for (const file of [LOG, LOGGED]) writeFileSync(file, '')
  const files = `file.driver=file,file.filename=${machine.disk},log.driver=file,log.filename=${LOG}`
  const qemu = spawn(
    'qemu-storage-daemon',
    [
      `--blockdev=driver=blklogwrites,node-name=disk,log-sector-size=${SECTOR_BYTES},${files}`,
      `--export=type=fuse,id=disk,node-name=disk,mountpoint=${LOGGED},writable=on`,
    ],
    { stdio: 'inherit' },
  )
  await until(() => statSync(LOGGED).size > 0)
  await machine.start({ prefix: withMounted(LOGGED, machine.copies) })
  await rig.create([rig.machines[0]])
  await rig.attach(machine)
  await rig.startUsers()
  await rig.users.progress()
  await machine.order('moveTo', [machine.name])
  const told: Told[] = []
  let snapshots: readonly HeldSnapshot[] = []
  const tell = (): void =>
    void told.push({ durable: { ...rig.users.durable }, snapshots, entries: flushedEntries() })
  rig.users.onDurable = tell
  tell()
  for (let count = 0; count < 2; count++) {
    if (rig.hasSnapshots) snapshots = [...snapshots, await holdSnapshot(rig)]
    tell()
    await rig.onPath()
    await rig.users.progress()
  }
  await rig.users.crash()
  await machine.order('detach')
  await machine.kill()
  await kill(qemu, 'SIGTERM')
  return told
}

function flushedEntries(): number {
  const [file, count] = [openSync(LOG, 'r'), Buffer.alloc(8)]
  readSync(file, count, { position: COUNT_AT })
  closeSync(file)
  return Number(count.readBigUInt64LE())
}

function* batchesIn(log: Buffer): Generator<Batch> {
  const numberAt = (at: number): number => Number(log.readBigUInt64LE(at))
  const sectors: Sector[] = []
  for (let entries = 1, at = SECTOR_BYTES; entries <= numberAt(COUNT_AT); entries++) {
    const [first, count, flags] = [numberAt(at), numberAt(at + 8), numberAt(at + 16)]
    assert(flags <= FLUSH, `entry ${entries} is neither write nor flush`)
    at += SECTOR_BYTES
    for (let sector = first; sector < first + count; sector++, at += SECTOR_BYTES) {
      sectors.push({ offset: sector * SECTOR_BYTES, bytes: log.subarray(at, at + SECTOR_BYTES) })
    }
    if (flags === FLUSH) yield { sectors: sectors.splice(0), entries }
  }
}

function apply(disk: string, sectors: readonly Sector[]): void {
  const file = openSync(disk, 'r+')
  for (const { offset, bytes } of sectors) writeSync(file, bytes, 0, bytes.length, offset)
  closeSync(file)
}

/** Copies into a new file, so that a lingering loop device is not mistaken for this file's. */
const copy = (from: string, to: string): Promise<void> =>
  run(['cp', '--remove-destination', from, to])
