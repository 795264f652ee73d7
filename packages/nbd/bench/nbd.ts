/**
 * Runs fio against our server and qemu-nbd in turn: random 4 KiB with 16 requests in flight, and
 * sequential 1 MiB. Each has its own identical, cached image in `TMPDIR`, because our volume would
 * see another program's writes as damage.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { openFileVolume } from '@mycelium/volume'
import { fio } from '@mycelium/test-support/fio'
import { median, spread } from '@mycelium/test-support/statistics'
import { missingTools } from '@mycelium/test-support/system'
import { createNbdServer } from '../src/index.ts'

const SAMPLES = 7
const SAMPLE_SECONDS = 1
const SIZE_BYTES = 2 ** 28
const MIB = 2 ** 20

interface Pattern {
  readonly name: string
  readonly unit: string
  readonly args: readonly string[]
  readonly depth: number
}
const SMALL = { unit: 'per s', depth: 16 }
const LARGE = { unit: 'MiB/s', depth: 4 }
const PATTERNS: readonly Pattern[] = [
  { name: 'read 4 KiB anywhere, 16 at once', args: ['--rw=randread', '--bs=4k'], ...SMALL },
  { name: 'write 4 KiB anywhere, 16 at once', args: ['--rw=randwrite', '--bs=4k'], ...SMALL },
  { name: 'read 1 MiB in a row, 4 at once', args: ['--rw=read', '--bs=1m'], ...LARGE },
  { name: 'write 1 MiB in a row, 4 at once', args: ['--rw=write', '--bs=1m'], ...LARGE },
]

async function measure(socketPath: string, { args, depth }: Pattern): Promise<number> {
  const { perSecond } = await fio([
    '--ioengine=nbd',
    `--uri=nbd+unix:///?socket=${socketPath}`,
    `--iodepth=${depth}`,
    `--size=${SIZE_BYTES}`,
    '--time_based',
    `--runtime=${SAMPLE_SECONDS}`,
    ...args,
  ])
  return perSecond
}

async function startPeer(image: string, socketPath: string): Promise<ChildProcess> {
  const args = ['--persistent', '--shared=0', '--format=raw', `--socket=${socketPath}`, image]
  const peer = spawn('qemu-nbd', args, { stdio: 'inherit' })
  while (!existsSync(socketPath)) {
    if (peer.exitCode !== null) throw new Error(`qemu-nbd ended with ${peer.exitCode}`)
    await sleep(10)
  }
  return peer
}

export async function bench(): Promise<readonly object[]> {
  const lack = missingTools(['fio', 'qemu-nbd'], 'fio qemu-utils')
  if (lack !== undefined) throw new Error(lack)
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-nbd-bench-'))
  const stack = new AsyncDisposableStack()
  stack.defer(() => rm(folder, { recursive: true }))
  try {
    const options = { sizeBytes: SIZE_BYTES, writer: { epoch: 1n } }
    const volume = stack.use(await openFileVolume(join(folder, 'disk'), options))
    for (let offset = 0; offset < SIZE_BYTES; offset += MIB) {
      await volume.write(offset, new Uint8Array(MIB).fill(1 + ((offset / MIB) % 255)))
    }
    await volume.flush()
    const copy = join(folder, 'copy')
    await copyFile(join(folder, 'disk/image'), copy)
    const server = createNbdServer({ folder, exports: [{ name: '', volume }] })
    stack.use(server)
    await server.start()
    const peerSocket = join(folder, 'peer')
    const peer = await startPeer(copy, peerSocket)
    stack.defer(async () => {
      peer.kill()
      await once(peer, 'exit')
    })
    const figures: object[] = []
    for (const pattern of PATTERNS) {
      const found: { readonly ours: number[]; readonly peer: number[] } = { ours: [], peer: [] }
      for (let sample = 0; sample < SAMPLES; sample++) {
        found.ours.push(await measure(server.socketPath ?? '', pattern))
        found.peer.push(await measure(peerSocket, pattern))
      }
      figures.push({
        name: pattern.name,
        unit: pattern.unit,
        samples: SAMPLES,
        ours: median(found.ours),
        oursSpread: spread(found.ours),
        peerName: 'qemu-nbd',
        peer: median(found.peer),
      })
    }
    return figures
  } finally {
    await stack.disposeAsync()
  }
}
