/**
 * Measures the product's own memory while and after it deploys a large image, on two machines in
 * namespaces. It needs root, curl, and free disk space of six times the image.
 *
 * `BENCH_MB` is the size of the image, and `BENCH_SECONDS` the wait before each measurement of the
 * host process.
 */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { DrillLan, DrillNode } from '@mycelium/drills/testing'
import { benchNumber } from '@mycelium/test-support/bench-settings'
import { figure, kibibytesIn, type LanFiles, onLan, pidsOf } from './lan/kit.ts'
import { anonymousBytesOf } from './lan/process-use.ts'
import { FileServer } from './load/file-server.ts'

const IMAGE_MEGABYTES = benchNumber('MB', 2_000)
const WAIT_MS = benchNumber('SECONDS', 300) * 1_000
const NAME = 'web'

/** Writes the archive of an image with one file of random bytes, and returns its path. */
async function writeLargeImage(folder: string): Promise<string> {
  const cwd = join(folder, 'large')
  const run = async (script: string): Promise<string> =>
    (await promisify(execFile)('sh', ['-ec', script], { cwd })).stdout
  await mkdir(cwd)
  const digest = await run(`head -c ${IMAGE_MEGABYTES}MB /dev/urandom >random
    tar --remove-files -cf layer.tar random; sha256sum layer.tar`)
  const rootfs = { type: 'layers', diff_ids: [`sha256:${digest.slice(0, 64)}`] }
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch
  const manifest = [{ Config: 'config.json', RepoTags: ['large:1'], Layers: ['layer.tar'] }]
  await writeFile(join(cwd, 'config.json'), JSON.stringify({ architecture, os: 'linux', rootfs }))
  await writeFile(join(cwd, 'manifest.json'), JSON.stringify(manifest))
  await run('tar -cf ../large.tar manifest.json config.json layer.tar')
  await rm(cwd, { recursive: true })
  return join(folder, 'large.tar')
}

const mebibytesOf = ({ pid }: DrillNode, field: 'VmHWM' | 'VmRSS'): number =>
  kibibytesIn(readFileSync(`/proc/${pid}/status`, 'latin1'), field) / 1_024

/** Runs a deploy, and returns the higher of the two daemons' peaks beside their size before. */
async function peakDuring(
  { nodes }: DrillLan,
  title: string,
  deploy: () => Promise<unknown>,
): Promise<object> {
  // This resets the peak, as proc_pid_clear_refs(5) says.
  for (const { pid } of nodes) writeFileSync(`/proc/${pid}/clear_refs`, '5')
  const highest = (field: 'VmHWM' | 'VmRSS'): number[] => [
    Math.max(...nodes.map((node) => mebibytesOf(node, field))),
  ]
  const before = highest('VmRSS')
  await deploy()
  return figure(`peak memory of a daemon: ${title}`, 'MiB', highest('VmHWM'), 'before', before)
}

async function measure(lan: DrillLan, { folder }: LanFiles): Promise<object[]> {
  const archive = await writeLargeImage(folder)
  const hostMebibytes = async (): Promise<number[]> => {
    await delay(WAIT_MS)
    const [host = 0] = await pidsOf((await lan.waitProtected(NAME)).runner, NAME)
    return [anonymousBytesOf(host) / 2 ** 20]
  }
  const first = await peakDuring(lan, 'first deploy', () =>
    FileServer.deploy({ lan, folder, name: NAME, survive: 'memory' }),
  )
  const idle = await hostMebibytes()
  const line = ['deploy', join(folder, NAME), '--yes', '--archive', archive]
  const large = await peakDuring(lan, 'large image', () => lan.nodes[0].type(line))
  const name = 'anonymous memory of the active host, after the large image'
  return [first, large, figure(name, 'MiB', await hostMebibytes(), 'idle nginx', idle)]
}

export async function bench(): Promise<readonly object[]> {
  return await onLan(measure)
}
