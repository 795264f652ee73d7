/**
 * Measures the CPU time of a first and a second backup beside restic's on the same image, and how
 * ours grows with ten times the size. Each backup is one process, and starts with the passphrase.
 * The files are in `TMPDIR`, and need about 16 GiB.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { childrenCpuSeconds } from '@mycelium/test-support/cpu-time'
import { openSnapshotVolume } from '@mycelium/volume'
import { createRepository } from '../src/index.ts'
import { MEBIBYTE, noise, passphrase } from '../test/backup-kit.ts'

/** A disk, in MiB. Its data is spread evenly, in runs of {@link RUN_MEBIBYTES}. */
interface Disk {
  readonly size: number
  readonly data: number
}
const SPARSE: Disk = { size: 16_000, data: 800 }
const FULL: Disk = { size: 800, data: 800 }
const LARGE: Disk = { size: 160_000, data: 8_000 }
const RUN_MEBIBYTES = 8
/** The size of one change. The changes add up to 1 % of the data. */
const CHANGE_BYTES = 256 * 1024

interface Cost {
  readonly cpuSeconds: number
  readonly peakBytes: number
}

/** Writes data that compresses to about half: a third of it is noise, and the rest is digits. */
async function writeData(volume: BlockVolume, seed: string, offset: number, length: number) {
  const bytes = noise(seed, length)
  for (let at = 0; at < length; at++) if ((at >> 14) % 3 > 0) bytes[at] = 48 + (bytes[at]! & 3)
  await volume.write(offset, bytes)
}

/** Fills the disk for the first backup, or changes it for the second, and takes that snapshot. */
async function prepare(folder: string, { size, data }: Disk, round: 'first' | 'second') {
  const options = { sizeBytes: size * MEBIBYTE, writer: { epoch: 1n } }
  await using volume = await openSnapshotVolume(folder, options)
  const runs = data / RUN_MEBIBYTES
  const startOf = (run: number): number => (run * size * MEBIBYTE) / runs
  const count = round === 'first' ? runs : (data * MEBIBYTE) / 100 / CHANGE_BYTES
  for (let at = 0; at < count; at++) {
    const within = ((at * 7_919) % 1_900) * 4_096
    if (round === 'first') await writeData(volume, `${at}`, startOf(at), RUN_MEBIBYTES * MEBIBYTE)
    else await writeData(volume, `new ${at}`, startOf((at * 3) % runs) + within, CHANGE_BYTES)
  }
  await volume.takeSnapshot(round)
}

function backUp(repository: string, folder: string, ...snapshots: string[]): Cost {
  const program = join(import.meta.dirname, '../test/programs/measured-backup.ts')
  return JSON.parse(
    `${execFileSync(process.execPath, [program, repository, folder, ...snapshots])}`,
  )
}

function backUpWithRestic(repository: string, folder: string): number {
  const before = childrenCpuSeconds()
  const env = { ...process.env, RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: passphrase }
  execFileSync('restic', ['--no-cache', '--quiet', 'backup', join(folder, 'image')], { env })
  return childrenCpuSeconds() - before
}

async function measure(disk: Disk, withRestic: boolean) {
  const root = mkdtempSync(join(tmpdir(), 'mycelium-backup-bench-'))
  const [folder, ours, theirs] = [`${root}/disk`, `${root}/ours`, `${root}/theirs`]
  const round = async (...snapshots: ['first'] | ['second', 'first']) => {
    await prepare(folder, disk, snapshots[0])
    const cost = backUp(ours, folder, ...snapshots)
    return { ...cost, resticSeconds: withRestic ? backUpWithRestic(theirs, folder) : NaN }
  }
  try {
    // Both repositories get the same cost of the passphrase.
    for (const repository of [ours, theirs]) {
      mkdirSync(repository)
      await (await createRepository(repository, { passphrase }))[Symbol.asyncDispose]()
    }
    return { first: await round('first'), second: await round('second', 'first') }
  } finally {
    rmSync(root, { recursive: true })
  }
}

export async function bench(): Promise<readonly object[]> {
  const restic = `${execFileSync('restic', ['version'])}`.split(' ', 2).join(' ')
  const [sparse, full] = [await measure(SPARSE, true), await measure(FULL, true)]
  const large = await measure(LARGE, false)
  const figure = (name: string, unit: string, ours: number, peerName: string, peer: number) => ({
    ...{ name, unit, samples: 1, ours, oursSpread: 0, peerName, peer },
  })
  return (['first', 'second'] as const).flatMap((round) => {
    const [one, all, ten] = [sparse[round], full[round], large[round]]
    const [name, tenth] = [`${round} backup`, 'a tenth of the size']
    return [
      figure(`${name}, 5 % used`, 's of CPU', one.cpuSeconds, restic, one.resticSeconds),
      figure(`${name}, full`, 's of CPU', all.cpuSeconds, restic, all.resticSeconds),
      figure(`${name}, ten times the size`, 's of CPU', ten.cpuSeconds, tenth, one.cpuSeconds),
      figure(
        `${name}, ten times the size`,
        'MiB',
        ten.peakBytes / MEBIBYTE,
        tenth,
        one.peakBytes / MEBIBYTE,
      ),
    ]
  })
}
