/**
 * Runs the guest's own engine on this machine's kernel, in namespaces that end with this process.
 */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import { prepareComposeTree } from '@mycelium/images'
import { embed } from '@mycelium/interface/embed'
import { EngineApi, EngineConnections } from '../engine/api/engine-api.ts'

export interface NativeEngine {
  readonly socketPath: string
  /** The id of its init process. `/proc/PID/root` is its root, and its network is isolated. */
  readonly pid: number
  readonly connect: () => Promise<Duplex>
  /** Runs a program in the engine's namespaces, and returns its output. */
  run(...words: readonly string[]): Promise<string>
  load(archivePath: string): Promise<void>
  /** Kills all its processes, starts it with the same files, and runs the project's boot script. */
  reboot(): Promise<void>
  stop(): Promise<void>
}

const OUTER = embed('./engine-outer.sh', import.meta.url)
const ENTER = embed('./engine-enter.sh', import.meta.url)
const INNER = embed('./engine-inner.sh', import.meta.url)

const ENV = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' }

/** Returns a suffix for the name of a skipped test, or an empty string if the engine can run. */
export function nativeEngineLack(): string {
  const words = [
    '--mount',
    '--net',
    '--cgroup',
    'find',
    '/sys/fs/cgroup',
    '-maxdepth',
    '2',
    '-name',
    'cgroup.procs',
    '-writable',
  ]
  const { status, stdout } = spawnSync('unshare', words)
  return status === 0 && stdout.length > 0
    ? ''
    : ' (skipped without root, namespaces and control groups)'
}

export async function startNativeEngine(): Promise<NativeEngine> {
  const { treePath } = await prepareComposeTree()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-engine-'))
  // Detach it, so that a signal to the caller's process group does not prevent its cleanup.
  const child = spawn(
    'unshare',
    ['--mount', 'sh', '-c', OUTER, 'sh', folder, treePath, ENTER, INNER],
    { env: ENV, detached: true },
  )
  const closed = once(child, 'close')
  const said = child.stderr.toArray()
  const boots = createInterface(child.stdout)[Symbol.asyncIterator]()
  const booted = async (): Promise<number> => {
    const line = await boots.next()
    if (line.done) throw new Error(`the engine does not start: ${(await said).join('')}`)
    return Number(line.value)
  }
  const socketPath = join(folder, 'kit/docker.sock')
  const engine = {
    socketPath,
    pid: await booted(),
    connect: async (): Promise<Duplex> => {
      const socket = createConnection(socketPath)
      await once(socket, 'connect')
      return socket
    },
    async run(...words: readonly string[]): Promise<string> {
      const entering = [`--target=${engine.pid}`, '--mount', '--pid', '--net', '--', ...words]
      return (await promisify(execFile)('nsenter', entering, { env: ENV })).stdout
    },
    async load(archivePath: string): Promise<void> {
      const connections = new EngineConnections(engine.connect)
      const api = new EngineApi(connections, new AbortController().signal)
      await api.call('POST /images/load', { tar: createReadStream(archivePath) })
      connections.destroy()
    },
    async reboot(): Promise<void> {
      child.stdin.write('\n')
      engine.pid = await booted()
      await engine.run('sh', '/srv/mycelium/boot')
    },
    async stop(): Promise<void> {
      child.stdin.destroy()
      await closed
    },
  }
  await engine.load(join(treePath, 'usr/share/mycelium/tools.tar'))
  return engine
}
