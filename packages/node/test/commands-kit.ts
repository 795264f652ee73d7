/** Runs the command line in this process, and starts nodes for it to talk to. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
// The first dial would load this module within its 4 s limit, which a busy machine can exceed.
import '@libp2p/tls'
import { pathsOf } from '@mycelium/component/cli'
import { run } from '../src/cli.ts'
import type { NodeConfig } from '../src/config/config.ts'
import { type Daemon, type DaemonDeps, type DaemonInit, startDaemon } from '../src/daemon/daemon.ts'
import { createLogger } from '../src/daemon/logger.ts'
import { configOf } from '../src/config/read-config.ts'

const NAMED_MS_MAX = 60_000

export interface Outcome {
  readonly exitCode: number
  readonly stdout: string
  /** Standard error, without the line that a command adds when it is slow. */
  readonly stderr: string
}

/** Removes the "waiting for" note, which any command may print on a busy machine. */
export function withoutWaiting(stderr: string): string {
  return stderr.replace(/^waiting for .*\n/m, '')
}

/** Runs one command line to its end. */
export async function mycelium(...args: string[]): Promise<Outcome> {
  const written = { stdout: '', stderr: '' }
  const exitCode = await run(args, {
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
  })
  return { exitCode, stdout: written.stdout, stderr: withoutWaiting(written.stderr) }
}

/**
 * Like {@link mycelium}, but returns standard output.
 * @throws if the command fails
 */
export async function must(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await mycelium(...args)
  if (exitCode !== 0) throw new Error(`mycelium ${args.join(' ')}: ${exitCode}, ${stderr}`)
  return stdout
}

/**
 * Waits until each of the nodes knows the names of all of them, so that its output has no ids.
 * @returns the names
 */
export async function untilNamed(...nodes: readonly Pick<Daemon, 'status'>[]): Promise<string[]> {
  const endMs = performance.now() + NAMED_MS_MAX
  const knowsAll = ({ status }: Pick<Daemon, 'status'>): boolean =>
    nodes.every((one) => status.members.some(({ node, name }) => node === one.status.node && name))
  while (!nodes.every(knowsAll)) {
    if (performance.now() > endMs) throw new Error('the nodes did not get names')
    await setTimeout(20)
  }
  return nodes.map(({ status }) => status.name ?? '')
}

/** A temporary directory for test nodes, isolated from this machine's configuration. */
export class Place implements AsyncDisposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  readonly #daemons: Daemon[] = []

  constructor() {
    process.env['MYCELIUM_CONFIG_DIR'] = this.path('etc')
  }

  path(name: string): string {
    return join(this.folder, name)
  }

  /** Writes a file. @returns its path */
  put(name: string, content: string | Uint8Array): string {
    const path = this.path(name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
    return path
  }

  /** Starts the node of a data directory on a free loopback port. */
  async start(
    name: string,
    values: Partial<NodeConfig> = {},
    {
      version = '0.0.0',
      isTrial = false,
      ...deps
    }: Partial<DaemonDeps & Pick<DaemonInit, 'version' | 'isTrial'>> = {},
  ): Promise<Daemon> {
    const paths = pathsOf({ dataDir: this.path(name) })
    const listen = ['/ip4/127.0.0.1/tcp/0']
    const effective = await configOf(paths, [{ name: 'test', values: { listen, ...values } }])
    const logger = createLogger({
      level: 'error',
      form: 'json',
      write: () => {},
      unixMs: Date.now,
    })
    const daemon = await startDaemon({ logger, ...deps }, { paths, effective, version, isTrial })
    this.#daemons.push(daemon)
    return daemon
  }

  async [Symbol.asyncDispose](): Promise<void> {
    delete process.env['MYCELIUM_CONFIG_DIR']
    for (const daemon of this.#daemons.splice(0).reverse()) await daemon[Symbol.asyncDispose]()
    // A host process that was starting when its VM was removed may still create its socket.
    rmSync(this.folder, { recursive: true, maxRetries: 3 })
  }
}
