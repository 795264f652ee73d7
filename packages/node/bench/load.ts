/**
 * Measures what a project with `--survive memory` costs while it moves files of random bytes, and
 * how long a small request waits meanwhile. The project is nginx with a volume, on two machines in
 * namespaces. The baseline is the same guest with `--survive disk`. It needs root, gcc and curl.
 *
 * `BENCH_KIND` selects among the loads, and `BENCH_SURVIVE=memory` leaves out the baseline.
 * `BENCH_MIB` is the size of a file, and `BENCH_MBIT` the rate of the slow link to the standby.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { benchKinds } from '@mycelium/test-support/bench-settings'
import { figure, onLan } from './lan/kit.ts'
import { FileServer, type FileServerInit } from './load/file-server.ts'
import { Loads, type Result } from './load/loads.ts'
import { SlowDisk } from './load/slow-disk.ts'

const KINDS = [
  ...['upload', 'download', 'read-bytes', 'read', 'copy', 'rewrite'],
  ...['slow-disk', 'neighbor', 'https'],
] as const
type Kind = (typeof KINDS)[number]

async function measure(
  init: FileServerInit,
  kinds: readonly Kind[],
  slowDisk: SlowDisk,
): Promise<Loads> {
  const server = await FileServer.deploy(init)
  const loads = new Loads(server, init, slowDisk)
  for (const kind of kinds) await loads[kind]()
  await server.remove()
  return loads
}

function figuresOf(ours: readonly Result[], peer: readonly Result[]): object[] {
  return [...Map.groupBy(ours, ({ name }) => name)].map(([name, results]) => {
    const { unit = '', baseline } = results[0] ?? {}
    const others = baseline ? [baseline] : peer.filter((one) => one.name === name)
    const values = others.length > 0 ? others.map(({ value }) => value) : [Number.NaN]
    const mine = results.map(({ value }) => value)
    return figure(name, unit, mine, baseline?.name ?? '--survive disk', values)
  })
}

export async function bench(): Promise<readonly object[]> {
  const [kinds, modes] = [benchKinds(KINDS), benchKinds(['memory', 'disk'], 'SURVIVE')]
  const libraryFolder = mkdtempSync(join(tmpdir(), 'bench-load-'))
  chmodSync(libraryFolder, 0o711) // QEMU runs as another user, and loads the library too.
  try {
    const slowDisk = await SlowDisk.preload(libraryFolder)
    return await onLan(async (lan, { folder }) => {
      const measured = new Map<string, Loads>()
      for (const survive of modes) {
        measured.set(
          survive,
          await measure({ lan, folder, name: 'files', survive }, kinds, slowDisk),
        )
      }
      const [ours, peer] = [measured.get('memory'), measured.get('disk')]
      const { count = 0, failures = 0 } = ours?.requests ?? {}
      return [
        ...figuresOf(ours?.results ?? [], peer?.results ?? []),
        figure('failed small requests', 'requests', [failures], 'all of them', [count]),
      ]
    })
  } finally {
    rmSync(libraryFolder, { recursive: true })
  }
}
