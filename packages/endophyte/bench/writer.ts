/**
 * Measures replication without the emulator. A native program in place of the guest writes random
 * bytes to its memory, its disk or both at full speed, and answers a client every 10 ms. Its two
 * hosts are separate processes, joined by a link of 1 Gbit/s. The baseline is a plain TCP stream
 * over that link. It needs root and gcc.
 *
 * `BENCH_KIND` selects among `memory`, `disk` and `both`. `BENCH_BLOCKS`, `BENCH_SECONDS`,
 * `BENCH_MBIT` and `BENCH_MEMORY_MIB` change the sizes, and `BENCH_TRACE=1` prints each checkpoint.
 * Both disks are in `TMPDIR`.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeId } from '@mycelium/interface'
import { createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { createNodeCertificate } from '@mycelium/rhizomorph'
import { benchKinds, benchNumber } from '@mycelium/test-support/bench-settings'
import { runCompiler } from '@mycelium/test-support/compiler'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import {
  type Namespace,
  ShapedNetwork,
  whyNoShapedNetwork,
} from '@mycelium/test-support/shaped-network'
import { median, quantile, spread } from '@mycelium/test-support/statistics'
import type { HostProcedures } from './writer/host-process.ts'
import type { Sample } from './writer/sample.ts'
import type { Load } from './writer/writer-machine.ts'

const BLOCKS = benchNumber('BLOCKS', 3)
const SECONDS = benchNumber('SECONDS', 10)
const MEGABITS = benchNumber('MBIT', 1_000)
/** The writer touches all of it during its onset. A first touch costs the standby a page fault. */
const MEMORY_BYTES = benchNumber('MEMORY_MIB', 128) * 2 ** 20
const SAMPLE_MS_MAX = (SECONDS + 120) * 1_000
const DISK_BYTES = 4 * 2 ** 30
const [ACTIVE, STANDBY] = ['active' as NodeId, 'standby' as NodeId]

const FIGURES: readonly (readonly [string, string, (sample: Sample) => number])[] = [
  ['use of the link', 'of its rate', (one) => (one.sentBytesPerSecond * 8) / (MEGABITS * 1e6)],
  ['wait of output, median', 'ms', (one) => median(one.outputWaitsMs)],
  ['wait of output, 99th percentile', 'ms', (one) => quantile(one.outputWaitsMs, 0.99)],
  ['longest wait of a request, with the onset', 'ms', (one) => quantile(one.requestWaitsMs, 1)],
  ['written', 'MB/s', (one) => one.writtenBytesPerSecond / 1e6],
]

type End = NamespaceProcess<HostProcedures>

/** Runs `measure` with a new process at each end of the link. */
async function withEnds(
  network: ShapedNetwork,
  measure: (near: End, far: End) => Promise<Sample>,
): Promise<Sample> {
  const program = join(import.meta.dirname, 'writer/host-process.ts')
  // A node starts its host processes with this limit.
  const env = { NODE_OPTIONS: `--max-semi-space-size=4 ${process.env['NODE_OPTIONS'] ?? ''}` }
  const endIn = ({ pid }: Namespace): End =>
    new NamespaceProcess({ program, namespace: `/proc/${pid}/ns/net`, env })
  const ends = [endIn(network.near), endIn(network.far)] as const
  const ended = new AbortController()
  const { signal } = ended
  try {
    const failures = [
      ...ends.map(({ exited }) => exited.then(() => 'a host process has ended')),
      ...['SIGINT', 'SIGTERM'].map((name) => once(process, name, { signal }).then(() => name)),
      delay(SAMPLE_MS_MAX, 'a sample did not end. To do: set BENCH_TRACE=1', { signal }),
    ]
    const sample = await Promise.race([measure(...ends), ...failures])
    if (typeof sample === 'string') throw new Error(sample)
    return sample
  } finally {
    ended.abort()
    await Promise.all(ends.map((one) => one.end()))
  }
}

async function measureWriter(network: ShapedNetwork, program: string, load: Load): Promise<Sample> {
  const folder = mkdtempSync(`${program}-`)
  const { near = '', far = '' } = network.links[0] ?? {}
  const [nearKeys, farKeys] = [createNodeCertificate(ACTIVE), createNodeCertificate(STANDBY)]
  try {
    await using leases = createLeaseServer({ clock: createBoottimeClock() }, { folder })
    await leases.start()
    const hostOf = (self: NodeId) => ({
      self,
      leaseSocket: leases.socketPath,
      memoryBytes: MEMORY_BYTES,
      disk: { folder: join(folder, self), sizeBytes: DISK_BYTES },
      isTraced: benchNumber('TRACE', 0) > 0,
    })
    return await withEnds(network, async (active, standby) => {
      const port = await standby.ask('start', {
        ...hostOf(STANDBY),
        address: far,
        keys: farKeys,
        peer: { node: ACTIVE, fingerprint: nearKeys.fingerprint },
      })
      const peer = { node: STANDBY, fingerprint: farKeys.fingerprint, paths: [{ host: far, port }] }
      await active.ask('start', { ...hostOf(ACTIVE), address: near, keys: nearKeys, peer, program })
      const sample = await active.ask('measure', load, SECONDS)
      for (const one of [standby, active]) await one.ask('stop')
      return sample
    })
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function measureStream(network: ShapedNetwork): Promise<Sample> {
  return await withEnds(network, async (near, far) => {
    const place = await far.ask('servePlain', network.links[0]?.far ?? '')
    return await near.ask('measurePlain', place, SECONDS / 2)
  })
}

export async function bench(): Promise<readonly object[]> {
  const refusal = whyNoShapedNetwork()
  if (refusal !== '') throw new Error(refusal)
  const loads = benchKinds(['memory', 'disk', 'both'] as const)
  const ours = new Map(loads.map((load): [Load, Sample[]] => [load, []]))
  const peer: Sample[] = []
  const folder = mkdtempSync(join(tmpdir(), 'bench-writer-'))
  try {
    const program = join(folder, 'writer')
    const source = join(import.meta.dirname, 'writer/writer.c')
    await runCompiler('gcc', ['-O2', '-Wall', '-pthread', source, '-o', program])
    await using network = await ShapedNetwork.create([MEGABITS])
    for (let block = 0; block < BLOCKS; block++) {
      peer.push(await measureStream(network))
      for (const [load, samples] of ours) samples.push(await measureWriter(network, program, load))
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
  return [...ours].flatMap(([load, samples]) =>
    FIGURES.map(([name, unit, valueOf]) => ({
      name: `${load}: ${name}`,
      unit,
      samples: samples.length,
      ours: median(samples.map(valueOf)),
      oursSpread: spread(samples.map(valueOf)),
      peerName: 'plain TCP',
      peer: median(peer.map(valueOf)),
    })),
  )
}
