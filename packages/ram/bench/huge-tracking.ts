/**
 * Measures how much shared memory stays mapped with huge pages while each tier tracks it, and how
 * many pages the tier reports. It mounts a tmpfs, so it needs root.
 */
import { execFileSync } from 'node:child_process'
import { type FileHandle, mkdtemp, open, readFile, rmdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadAddon, type TrackerTierName } from '../src/addon.ts'
import { mapRegion } from '../src/region.ts'

const HUGE_BYTES = 2 ** 21
const HUGE_PAGES = 64
const BYTES = HUGE_PAGES * HUGE_BYTES

async function openHugeFile(): Promise<FileHandle> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-huge-'))
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'huge=always', 'tmpfs', folder])
    return await open(join(folder, 'memory'), 'w+').finally(() => {
      execFileSync('umount', ['--lazy', folder])
    })
  } finally {
    await rmdir(folder)
  }
}

async function hugeMebibytes(file: FileHandle): Promise<number> {
  const { dev } = await file.stat()
  const smaps = await readFile('/proc/self/smaps', 'utf8')
  const mapping = smaps.slice(smaps.indexOf(` 00:${dev.toString(16).padStart(2, '0')} `))
  return Number(/^ShmemPmdMapped: +(\d+)/m.exec(mapping)?.[1]) / 1_024
}

async function measure(tier: TrackerTierName, usesKvm = false): Promise<object[]> {
  await using file = await openHugeFile()
  await file.truncate(BYTES)
  using region = mapRegion({ fd: file.fd, bytes: BYTES })
  region.buffer.fill(1)
  const before = await hugeMebibytes(file)
  const tracker = await loadAddon().openTracker(region.native, { tier, usesKvm })
  let bitmap = await tracker.scan()
  for (const value of [2, 3, 4]) {
    for (let at = 0; at < BYTES; at += HUGE_BYTES) region.buffer[at] = value
    bitmap = await tracker.scan()
  }
  const after = await hugeMebibytes(file)
  tracker.close()
  const pages = bitmap.reduce((sum, byte) => sum + byte.toString(2).replaceAll('0', '').length, 0)
  const name = `${tier}${usesKvm ? ', as for KVM' : ''}`
  return [
    { name: `${name}: huge pages`, unit: 'MiB', ours: after, peerName: 'untracked', peer: before },
    { name: `${name}: dirty`, unit: 'pages', ours: pages, peerName: 'written', peer: HUGE_PAGES },
  ].map((row) => ({ ...row, samples: 1, oursSpread: 0 }))
}

export async function bench(): Promise<readonly object[]> {
  const rows = await measure('async', true)
  for (const tier of ['async', 'sync', 'hash', 'shadow'] as const)
    rows.push(...(await measure(tier)))
  return rows
}
