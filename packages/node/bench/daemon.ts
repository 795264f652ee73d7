/**
 * Measures the bundled daemon of a one-node network:
 * - idle memory, against a bare Node process and against `serf` (from Debian) if it is installed;
 * - the time until its admin socket responds, against a bare Node HTTP server on a socket;
 * - the CPU time of commands, against a Node process that does nothing.
 *
 * It also measures the idle memory of the members of a network of three.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { interruption } from './lan/kit.ts'
import { inNetwork, megabytesOf, VOTERS } from './scale/network.ts'

const SAMPLES = 5
/** The wait before memory is measured, after which startup garbage is gone. */
const IDLE_MS = 5_000
/** The same wait in a network, whose forming leaves more garbage. */
const NETWORK_IDLE_MS = 40_000
/** The runs of a command per sample. Linux counts CPU time in coarse ticks. */
const RUNS = 10
const TICK_MS = 10
const COMMANDS = [['--version'], ['status'], ['vm', 'list']] as const
const POLL_INTERVAL_MS = 5
const START_MS_MAX = 60_000

const bin = fileURLToPath(new URL('../dist/bin.js', import.meta.url))

const BARE = `require('node:http').createServer((_, response) => response.end('ok'))
  .listen(process.argv[1])`

/** Returns whether an HTTP request on a socket succeeds. */
async function answers(socketPath: string, path: string): Promise<boolean> {
  return await new Promise((resolve) => {
    const asked = request({ socketPath, path, agent: false }, (response) => {
      response.resume()
      resolve(response.statusCode === 200)
    })
    asked.on('error', () => resolve(false))
    asked.end()
  })
}

/** Returns the milliseconds until `isUp` resolves to true. */
async function until(child: ChildProcess, isUp: () => Promise<boolean>): Promise<number> {
  const startedAt = performance.now()
  while (!(await isUp())) {
    if (child.exitCode !== null || performance.now() - startedAt > START_MS_MAX) {
      throw new Error(`${child.spawnargs.join(' ')}: does not answer`)
    }
    await delay(POLL_INTERVAL_MS)
  }
  return performance.now() - startedAt
}

interface Sample {
  readonly startMs: number
  readonly rssBytes: number
  /** Anonymous memory. It excludes shared file pages, which are mostly Node's own. */
  readonly ownBytes: number
}

interface Steps {
  readonly isUp: () => Promise<boolean>
  readonly isReady?: () => Promise<boolean>
  /** Called while the process is still running. */
  readonly afterwards?: () => void
}

async function measure(
  [program = '', ...args]: readonly string[],
  { isUp, isReady = isUp, afterwards }: Steps,
): Promise<Sample> {
  const child = spawn(program, args, { stdio: 'ignore' })
  try {
    const startMs = await until(child, isUp)
    await until(child, isReady)
    await delay(IDLE_MS)
    const status = readFileSync(`/proc/${child.pid}/status`, 'utf8')
    const bytes = (name: string): number =>
      Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]) * 1_024
    afterwards?.()
    return { startMs, rssBytes: bytes('VmRSS'), ownBytes: bytes('RssAnon') }
  } finally {
    const exited = child.exitCode === null ? once(child, 'exit') : undefined
    child.kill('SIGTERM')
    await exited
  }
}

/** Returns the CPU time of all exited children: `cutime` plus `cstime` in proc(5). */
function childrenMs(): number {
  const stat = readFileSync('/proc/self/stat', 'latin1')
  const [user, kernel] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(13)
  return (Number(user) + Number(kernel)) * TICK_MS
}

function processorMs(args: readonly string[]): number {
  const before = childrenMs()
  for (let run = 0; run < RUNS; run++) execFileSync(process.execPath, args, { stdio: 'ignore' })
  return (childrenMs() - before) / RUNS
}

function quantile(samples: readonly number[], share: number): number {
  const sorted = samples.toSorted((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN
}

interface Compared {
  readonly name: string
  readonly unit: string
  readonly peerName: string
}

function figure(what: Compared, ours: readonly number[], peer: readonly number[]): object {
  const oursSpread = quantile(ours, 0.75) - quantile(ours, 0.25)
  const samples = ours.length
  return { ...what, samples, ours: quantile(ours, 0.5), oursSpread, peer: quantile(peer, 0.5) }
}

async function measureDaemon(folder: string, afterwards: () => void): Promise<Sample> {
  const socket = join(folder, 'mycelium.sock')
  const command = [process.execPath, bin, 'up', '--data-dir', folder, '--config-dir', folder]
  return await measure([...command, '--listen', '/ip4/127.0.0.1/tcp/0'], {
    isUp: () => answers(socket, '/livez'),
    isReady: () => answers(socket, '/readyz'),
    afterwards,
  })
}

async function measureBare(folder: string): Promise<Sample> {
  const socket = join(folder, 'bare.sock')
  const sample = await measure([process.execPath, '-e', BARE, socket], {
    isUp: () => answers(socket, '/'),
  })
  rmSync(socket, { force: true }) // it does not clean up
  return sample
}

/** Measures a single agent, since our daemon also runs alone. */
async function measureSerf(): Promise<Sample> {
  const rpc = '127.0.0.1:17373'
  const args = ['agent', '-bind=127.0.0.1:17946', `-rpc-addr=${rpc}`, '-node=bench']
  const isUp = (): Promise<boolean> => {
    const { status } = spawnSync('serf', ['members', `-rpc-addr=${rpc}`], { stdio: 'ignore' })
    return Promise.resolve(status === 0)
  }
  return await measure(['serf', ...args], { isUp })
}

/** Returns the memory of each idle member of a network of three, in megabytes. */
async function measureMembers(): Promise<Record<'resident' | 'anonymous', readonly number[]>> {
  useBundleAsProgram()
  const signal = interruption()
  return await inNetwork({ machines: VOTERS, signal }, async ({ nodes }) => {
    await delay(NETWORK_IDLE_MS, undefined, { signal })
    return {
      resident: nodes.map((node) => megabytesOf(node, 'VmRSS')),
      anonymous: nodes.map((node) => megabytesOf(node, 'RssAnon')),
    }
  })
}

export async function bench(): Promise<readonly object[]> {
  if (!existsSync(bin)) throw new Error(`${bin} is missing: npm run build`)
  const hasSerf = spawnSync('serf', ['version'], { stdio: 'ignore' }).status === 0
  if (!hasSerf) console.error('serf is not installed (Debian: serf): not measured')
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-bench-'))
  const ours: Sample[] = []
  const bare: Sample[] = []
  const serf: Sample[] = []
  const commands = COMMANDS.map((words) => ({ words, ms: new Array<number>() }))
  const nothing: number[] = []
  const runCommands = (): void => {
    for (const { words, ms } of commands)
      ms.push(processorMs([bin, ...words, '--data-dir', folder]))
    nothing.push(processorMs(['-e', '0']))
  }
  try {
    const init = ['init', '--name', 'bench', '--data-dir', folder, '--config-dir', folder]
    execFileSync(process.execPath, [bin, ...init], { stdio: 'ignore' })
    for (let sample = 0; sample < SAMPLES; sample++) {
      ours.push(await measureDaemon(folder, runCommands))
      bare.push(await measureBare(folder))
      if (hasSerf) serf.push(await measureSerf())
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
  const { resident, anonymous } = await measureMembers()
  const megabytes = (samples: readonly Sample[]): number[] =>
    samples.map(({ rssBytes }) => rssBytes / 1e6)
  const own = (samples: readonly Sample[]): number[] =>
    samples.map(({ ownBytes }) => ownBytes / 1e6)
  const starts = (samples: readonly Sample[]): number[] => samples.map(({ startMs }) => startMs)
  const memory = { name: 'idle daemon, resident', unit: 'MB' }
  const start = { name: 'start until the admin socket responds', unit: 'ms' }
  const peerName = 'bare Node with an HTTP socket'
  const member = (part: string) => ({ name: `idle member of three, ${part}`, unit: 'MB', peerName })
  return [
    figure({ ...memory, peerName }, megabytes(ours), megabytes(bare)),
    ...(hasSerf ? [figure({ ...memory, peerName: 'serf' }, megabytes(ours), megabytes(serf))] : []),
    figure({ name: 'idle daemon, anonymous', unit: 'MB', peerName }, own(ours), own(bare)),
    figure(member('resident'), resident, megabytes(bare)),
    figure(member('anonymous'), anonymous, own(bare)),
    figure({ ...start, peerName }, starts(ours), starts(bare)),
    ...commands.map(({ words, ms }) => {
      const name = `CPU time of mycelium ${words.join(' ')}`
      return figure({ name, unit: 'ms', peerName: 'bare Node' }, ms, nothing)
    }),
  ]
}
