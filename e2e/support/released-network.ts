/**
 * A network of daemons for the checks of released versions. Each node has a network namespace of
 * its own on one bridge, and may run any build. Addresses and paths are the same in every run,
 * because data directories record them.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../components/drills/src/drill/until.ts'
import type { CommandResult } from '../../components/drills/src/testing.ts'
import { killAll, survivors, withEnvironment } from '../../packages/node/test/process-family.ts'
import { root } from '../../test-support/system.ts'

/** Holds the data directories, each named by the last number of its node's address. */
export const DIRECTORY = '/run/released'
export const WITNESS: string = join(DIRECTORY, 'witness')

/** The script's own address in the LAN. */
export const CLIENT_ADDRESS = '192.168.91.100'

/** The machine that is an edge. Its second address is for documentation, and counts as public. */
export const EDGE = '9'
export const EDGE_ADDRESS = '203.0.113.9'

export const PROGRAM = 'packages/node/dist/bin.js'
export const CURRENT_PROGRAM: string = join(root, PROGRAM)

/** Returns the Node that the checkout of a program pins. The Debian package of a release has it. */
export const nodeOf = (program: string): string =>
  join(program.slice(0, -PROGRAM.length), `node_modules/node-linux-${process.arch}/bin/node`)

/** Bounds a wait that involves no guest. It takes seconds, unless the machine is overloaded. */
const WAIT_MS_MAX = 180_000
/** Bounds one command. The slowest is a deploy under emulation, which takes minutes. */
const COMMAND_MS_MAX = 900_000

/** Marks the environment of a script that {@link isolate} has started. */
const ISOLATED = 'RELEASED_ISOLATED'
/** Marks the environment of all processes of a network, and hides this machine's configuration. */
const CONFIG_DIRECTORY = join(DIRECTORY, 'config')

export const isIsolated: boolean = process.env[ISOLATED] !== undefined
export const isRoot: boolean = process.geteuid?.() === 0

/** The script is the LAN's client. The shell stays as the first process, to reap orphans. */
const SETUP = `
  mount -t tmpfs tmpfs /run
  mkdir ${DIRECTORY}
  hostname released
  ip link set lo up
  ip link add lan type bridge
  ip address add ${CLIENT_ADDRESS}/24 dev lan
  ip link set lan up
  "$@"
  exit`

function runIsolated(
  command: readonly string[],
  stdio: 'inherit' | 'pipe',
): ReturnType<typeof spawnSync> {
  const line = [
    ...['--pdeathsig', 'KILL', 'unshare', ...(isRoot ? [] : ['--user', '--map-root-user'])],
    ...['--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'],
    ...['sh', '-euc', SETUP, 'sh', ...command],
  ]
  return spawnSync('setpriv', line, { stdio, env: { ...process.env, [ISOLATED]: '1' } })
}

/**
 * Runs this script again in namespaces of its own, and exits with its exit code. It reaches no
 * other machine there, and all its processes end with it.
 *
 * @returns nothing inside the namespaces, or the reason why they cannot be made
 */
export function isolate(): string | undefined {
  if (isIsolated) return undefined
  const { status, error, stderr } = runIsolated(['true'], 'pipe')
  if (status !== 0) return `no network of its own: ${error?.message ?? String(stderr).trim()}`
  const script = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.exit(runIsolated(script, 'inherit').status ?? 1)
}

export function addressOf(node: string): string {
  return `192.168.91.${node}`
}

/** Repeats an attempt until it succeeds. After the timeout it rejects with the last failure. */
export async function eventually<Result>(
  what: string,
  attempt: () => Promise<Result>,
  timeoutMs: number = WAIT_MS_MAX,
): Promise<Result> {
  const succeeded = Promise.withResolvers<Result>()
  const poll = (): Promise<string | undefined> =>
    attempt().then((result) => void succeeded.resolve(result), String)
  await until(poll, { what, timeoutMs, signal: new AbortController().signal })
  return await succeeded.promise
}

interface Outcome {
  readonly error: Error | null
  readonly stdout: string
}

/** A network of daemons. It needs {@link isolate}, and only one can exist at a time. */
export class Network implements AsyncDisposable {
  readonly #backing = mkdtempSync(join(tmpdir(), 'released-'))
  readonly #programs = new Map<string, string>()
  readonly #daemons = new Map<string, ChildProcess>()
  readonly #env: NodeJS.ProcessEnv
  /** The nodes whose daemons start as gateways. A project needs none, but a plain VM does. */
  readonly gateways: Set<string> = new Set()
  /** What all daemons have logged, each line with the name of its node. */
  log = ''

  constructor(settings: NodeJS.ProcessEnv) {
    process.env['MYCELIUM_CONFIG_DIR'] = CONFIG_DIRECTORY // Clients end with the network too.
    this.#env = { ...process.env, ...settings }
    chmodSync(this.#backing, 0o711) // QEMU runs as another user.
    execFileSync('mount', ['--bind', this.#backing, DIRECTORY])
  }

  /** Connects a machine to the LAN. Its commands and its daemon are those of `program`. */
  add(node: string, program: string): void {
    const setup = `
      ip netns add ${node}
      ip link add port${node} master lan up type veth peer name eth0 netns ${node}
      nsenter --net=/run/netns/${node} sh -euc '
        ip link set lo up
        ip address add ${addressOf(node)}/24 dev eth0
        ip link set eth0 up
        ip ${node === EDGE ? 'address' : 'route'} add ${EDGE_ADDRESS}/32 dev eth0'`
    execFileSync('sh', ['-euc', setup])
    this.#programs.set(node, program)
  }

  /** Adds full nodes and starts their daemons. Node 1 creates the network and admits the rest. */
  async enroll(nodes: readonly string[], program: string): Promise<void> {
    for (const node of nodes) {
      this.add(node, program)
      if (node === '1') await this.run(node, ['init', '--name', 'garden'])
      else {
        const token = await this.run('1', ['token', 'create'])
        await this.run(node, ['join', '--token-file', '-'], token)
      }
      await this.start(node)
    }
  }

  /** Gives a pair of nodes a directory as their witness. */
  async addWitness(): Promise<void> {
    mkdirSync(WITNESS)
    await eventually('adding the witness', () => this.run('1', ['place', 'add', WITNESS]))
    await this.untilEitherMayFail()
  }

  /** Starts the daemon of a node, and waits until it is ready. An edge does not tell that. */
  async start(node: string): Promise<void> {
    const line = this.#lineOf(node, ['up', '--listen', `/ip4/${addressOf(node)}/tcp/7752`])
    if (this.gateways.has(node)) line.push('--gateway', `10.77.0.${node}/24`)
    const daemon = spawn('nsenter', line, {
      env: this.#env,
      stdio: ['ignore', 'ignore', 'pipe'],
      // The kernel shares the CPU equally among sessions (autogroups, see sched(7)). In one session
      // with the commands that poll them, the daemons would renew leases late on a busy machine.
      detached: true,
    })
    daemon.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.log += text.replaceAll(/^(?=.)/gm, `${node}: `)
    })
    this.#daemons.set(node, daemon)
    if (node === EDGE) return
    await eventually(`the start of node ${node}`, () => this.run(node, ['status', '--wait']))
  }

  /** Ends the daemon of a node. The host processes of its VMs go on running. */
  async stop(node: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const daemon = this.#daemons.get(node)
    if (daemon?.kill(signal) !== true) throw new Error(`the daemon of node ${node} does not run`)
    await once(daemon, 'exit')
    this.#daemons.delete(node)
  }

  /** Cuts or restores the link of a machine. */
  setConnected(node: string, isConnected: boolean): void {
    execFileSync('ip', [
      'link',
      'set',
      `port${node}`,
      ...(isConnected ? ['master', 'lan'] : ['nomaster']),
    ])
  }

  /** Replaces the daemon of a node with that of this checkout. */
  async update(node: string): Promise<void> {
    await this.stop(node, 'SIGTERM')
    this.#programs.set(node, CURRENT_PROGRAM)
    await this.start(node)
  }

  /** Runs a command on a node, and returns its output. Rejects if the command fails. */
  async run(node: string, words: readonly string[], input: string = ''): Promise<string> {
    const { error, stdout } = await this.#execute(node, words, input)
    if (error) throw new Error(error.message + stdout, { cause: error })
    return stdout
  }

  /** Runs a command with `-o json`, and returns its result or the error that it reports. */
  async ask<Result = object>(node: string, words: readonly string[]): Promise<Result> {
    const { error, stdout } = await this.#execute(node, [...words, '-o', 'json'], '')
    if (error && stdout === '') throw error
    return JSON.parse(stdout) as Result
  }

  /** Waits until both nodes of a pair say that the witness would let the other go on alone. */
  async untilEitherMayFail(): Promise<void> {
    for (const node of this.#programs.keys()) {
      await eventually(`the witness of node ${node}`, async () => {
        const { primary } = await this.ask<CommandResult<'status'>>(node, ['status'])
        assert.equal(primary.pair?.mayDie.length, 2, primary.message)
      })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const family = withEnvironment(`MYCELIUM_CONFIG_DIR=${CONFIG_DIRECTORY}`)
    killAll(family)
    await survivors(family)
    for (const node of this.#programs.keys()) {
      execFileSync('sh', ['-euc', `ip link delete port${node}; ip netns delete ${node}`])
    }
    execFileSync('umount', ['--lazy', DIRECTORY])
    rmSync(this.#backing, { recursive: true })
  }

  /** Returns the arguments of `nsenter` for a command on a node. */
  #lineOf(node: string, words: readonly string[]): string[] {
    const program = this.#programs.get(node) ?? assert.fail(`there is no node ${node}`)
    const isRemote = words[0] === 'login' || / --context (?!bridge:)/.test(words.join(' '))
    const data = isRemote ? [] : ['--data-dir', join(DIRECTORY, node)]
    // `exec` passes all words after the service's name to the container.
    const line = words[0] === 'exec' ? words.toSpliced(1, 0, ...data) : [...words, ...data]
    return [`--net=/run/netns/${node}`, nodeOf(program), program, ...line]
  }

  #execute(node: string, words: readonly string[], input: string): Promise<Outcome> {
    return new Promise((resolve) => {
      const options = { env: this.#env, timeout: COMMAND_MS_MAX }
      const { stdin } = execFile('nsenter', this.#lineOf(node, words), options, (error, stdout) =>
        resolve({ error, stdout }),
      )
      stdin?.on('error', () => {}).end(input) // The exit code tells why it did not read.
    })
  }
}

/**
 * Runs `use` with a new network, and prints the logs of its daemons and hosts if that fails.
 *
 * @param settings - variables that configure all nodes
 */
export async function withNetwork(
  use: (network: Network) => Promise<void>,
  settings: NodeJS.ProcessEnv = {},
): Promise<void> {
  await using network = new Network(settings)
  try {
    await use(network)
  } catch (error) {
    console.error(network.log)
    for (const path of globSync(join(DIRECTORY, '*/endophytes/*.log*')).sort())
      console.error(`${path}:\n${readFileSync(path, 'utf8')}`)
    throw error
  }
}
