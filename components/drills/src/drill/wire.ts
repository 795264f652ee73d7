/** Builds the test network of a drill: one network namespace for each simulated machine. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readlinkSync } from 'node:fs'
import { messageOf } from '@mycelium/interface/errors'
import { Child, ownProgram } from '../demo/child.ts'
import type { SwitchCommand, SwitchInit } from '../internal/delayed-switch.ts'
import type { DelayedLine, LineChange } from './delayed-switch.ts'

/** A simulated machine. The optional members are absent where namespaces are not available. */
export interface Place {
  /** A wrapper command, with its arguments, that runs a program on this machine. */
  readonly prefix: readonly string[]
  /** Its IPv4 address. */
  readonly address: string
  /** The multiaddr to listen on. */
  readonly listen: string
  /** Silently partitions it from all others, or reconnects it. */
  setConnected?(isConnected: boolean): Promise<void>
  /** Allows or drops its outgoing packets. It still receives. */
  setHeard?(isHeard: boolean): Promise<void>
  /** Allows or drops its packets to this address. */
  setReaching?(address: string, isReaching: boolean): Promise<void>
  /** Limits the rate at which the switch sends to it, or lifts that limit. */
  limitInput?(megabits: number | undefined): Promise<void>
  /** Makes the bridge drop this share of the frames from and to it, at random. It needs nft. */
  setLoss?(percent: number): Promise<void>
  /** Its address in a second subnet. */
  readonly other?: {
    readonly listen: string
    /** Allows or drops its outgoing packets in that subnet. */
    setHeard(isHeard: boolean): Promise<void>
  }
  /** Sends a signal to all of its processes. SIGKILL simulates a crash. */
  signalAll?(signal: NodeJS.Signals): void
  /** Lists the ids of its processes. */
  pids?(): readonly number[]
}

/** A test network of simulated machines. Stop their processes before disposing it. */
export interface Wire extends AsyncDisposable {
  /** A description for the user. */
  readonly description: string
  readonly places: readonly Place[]
  /** Changes the delay or the loss. Only delayed links have it. */
  readonly changeLine?: ((change: LineChange) => Promise<void>) | undefined
}

/** The timeout for system tools such as `ip`. */
const TOOL_MS_MAX = 10_000

const PORT = 7_946
/** The two subnets. Each machine has an address in both. */
const NETWORKS = ['10.203.0', '10.204.0'] as const

/** A wrapper that kills a daemon when its parent dies, which it would otherwise outlive. */
const DIE_WITH_PARENT = ['setpriv', '--pdeathsig', 'KILL', '--']

/**
 * Creates `count` simulated machines. Each has its own network namespace, and a bridge in another
 * namespace connects them, so the real network is not touched. If that is not permitted, they use
 * loopback addresses, and the description says why.
 *
 * The namespaces are unnamed, and disappear with their last process.
 *
 * @param count - at most 250, to fit a /24
 * @param line - the delay and bandwidth of the links. By default they are not limited.
 */
export async function createWire(
  count: number,
  signal: AbortSignal,
  line?: DelayedLine,
): Promise<Wire> {
  const wire = await createBareWire(count, signal, line)
  const { status } = spawnSync(DIE_WITH_PARENT[0] ?? '', [...DIE_WITH_PARENT.slice(1), 'true'], {
    stdio: 'ignore',
  })
  if (status !== 0) return wire // without it, only a SIGKILL leaves daemons behind
  const places = wire.places.map((place) => ({
    ...place,
    prefix: [...place.prefix, ...DIE_WITH_PARENT],
  }))
  return { ...wire, places }
}

async function createBareWire(
  count: number,
  signal: AbortSignal,
  line?: DelayedLine,
): Promise<Wire> {
  if (process.platform === 'linux' && process.geteuid?.() === 0) {
    try {
      return await createNamespaces(count, signal, line)
    } catch (error) {
      signal.throwIfAborted()
      return loopback(count, messageOf(error))
    }
  }
  return loopback(count, 'network namespaces need root')
}

function loopback(count: number, why: string): Wire {
  return {
    description: `on loopback addresses (${why})`,
    places: Array.from({ length: count }, (_, index) => ({
      prefix: [],
      address: `127.0.0.${index + 2}`,
      listen: `/ip4/127.0.0.${index + 2}/tcp/0`,
    })),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

/** The bridge or switch that connects the machines. */
interface Hub extends Pick<Wire, 'changeLine'> {
  /** Gives the machine an interface `eth0`. */
  plug(port: number, machine: Namespace): Promise<void>
  setConnected(port: number, isConnected: boolean): Promise<void>
}

async function createBridge(hub: Namespace, signal: AbortSignal): Promise<Hub> {
  await hub.ip(['link add wire type bridge', 'link set wire up'], signal)
  return {
    plug: (port, { pid }) =>
      hub.ip(
        [
          `link add port${port} type veth peer name eth0 netns ${pid}`,
          `link set port${port} master wire`,
          `link set port${port} up`,
        ],
        signal,
      ),
    setConnected: (port, isConnected) =>
      hub.ip([`link set port${port} ${isConnected ? 'up' : 'down'}`], signal),
  }
}

/** Starts the user-space switch. It keeps its TAP devices when they move to other namespaces. */
async function createDelayedSwitch(
  made: AsyncDisposableStack,
  hub: Namespace,
  { delayMs, megabits, ports, lossPercent = 0, sites = [] }: SwitchInit,
  signal: AbortSignal,
): Promise<Hub> {
  const waiting: (() => void)[] = []
  const args = ['--ports', ports, '--delay-ms', delayMs, '--megabits', megabits].map(String)
  args.push('--loss-percent', `${lossPercent}`, '--sites', JSON.stringify(sites))
  const program = { ...ownProgram(), prefix: hub.prefix }
  const child = new Child<SwitchCommand, { readonly type: 'ready' }>(
    ['delayed-switch', ...args],
    () => waiting.shift()?.(),
    program,
  )
  made.defer(() => child.stop())
  const nextAnswer = (): Promise<void> =>
    new Promise((resolve, reject) => {
      waiting.push(resolve)
      void child.exited.then(() => reject(new Error(`the switch ended: ${child.complaint}`)))
    })
  await nextAnswer()
  return {
    plug: (port, { pid }) => hub.ip([`link set port${port} netns ${pid} name eth0`], signal),
    setConnected: (port, isConnected) => {
      child.tell({ port, isConnected })
      return nextAnswer()
    },
    changeLine: (change) => {
      child.tell(change)
      return nextAnswer()
    },
  }
}

/** Returns the tc(8) command that limits the rate of a port, or that lifts its limit. */
function queueOf(port: number, megabits: number | undefined): string {
  if (megabits === undefined) return `qdisc delete dev port${port} root`
  return `qdisc replace dev port${port} root tbf rate ${megabits}mbit burst 64k latency 20ms`
}

/** Returns the nft(8) commands that make a port of the bridge lose frames. */
function lossOf(port: number, percent: number): readonly string[] {
  const table = `bridge loss${port}`
  const drop = `port${port} numgen random mod 100 < ${percent} drop`
  const rules = ['iifname', 'oifname'].map((way) => `add rule ${table} frames ${way} ${drop}`)
  return [
    `add table ${table}`,
    `add chain ${table} frames { type filter hook forward priority 0; }`,
    `flush table ${table}`,
    ...(percent > 0 ? rules : []),
  ]
}

async function createNamespaces(
  count: number,
  signal: AbortSignal,
  line?: DelayedLine,
): Promise<Wire> {
  await using made = new AsyncDisposableStack()
  const space = made.use(await Namespace.create(signal))
  const hub = line
    ? await createDelayedSwitch(made, space, { ...line, ports: count }, signal)
    : await createBridge(space, signal)
  const places: Place[] = []
  for (let index = 0; index < count; index++) {
    const namespace = made.use(await Namespace.create(signal))
    const [address = '', other] = NETWORKS.map((network) => `${network}.${index + 1}`)
    await hub.plug(index, namespace)
    await namespace.ip(
      [
        `address add ${address}/24 dev eth0`,
        `address add ${other}/24 dev eth0`,
        'link set eth0 up',
        'link set lo up',
      ],
      signal,
    )
    const setHeard = async (network: string, isHeard: boolean): Promise<void> => {
      const change = isHeard ? 'delete' : 'add'
      const halves = [`${network}.0/25`, `${network}.128/25`]
      await namespace.ip(
        halves.map((half) => `route ${change} blackhole ${half}`),
        signal,
      )
    }
    places.push({
      prefix: namespace.prefix,
      address,
      listen: `/ip4/${address}/tcp/${PORT}`,
      setConnected: (isConnected) => hub.setConnected(index, isConnected),
      limitInput: (megabits) => space.ip([queueOf(index, megabits)], signal, 'tc'),
      setLoss: (percent) => space.ip(lossOf(index, percent), signal, 'nft'),
      setHeard: (isHeard) => setHeard(NETWORKS[0], isHeard),
      setReaching: (to, isReaching) =>
        namespace.ip([`route ${isReaching ? 'delete' : 'add'} blackhole ${to}`], signal),
      other: {
        listen: `/ip4/${other}/tcp/${PORT}`,
        setHeard: (isHeard) => setHeard(NETWORKS[1], isHeard),
      },
      signalAll: (sent) => {
        namespace.signalAll(sent)
      },
      pids: () => namespace.pids(),
    })
  }
  const ends = made.move()
  return {
    description: line
      ? `${2 * line.delayMs} ms round trip between machines, with ${line.megabits} Mbit/s each`
      : 'each in a network namespace of its own, on one bridge',
    places,
    changeLine: hub.changeLine,
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}

/** A network namespace, kept alive by a process that waits for this one to end. */
class Namespace implements AsyncDisposable {
  readonly #holder: ChildProcess

  private constructor(holder: ChildProcess) {
    this.#holder = holder
  }

  static async create(signal: AbortSignal): Promise<Namespace> {
    // Its input closes, and so it exits, however this process dies.
    const holder = spawn('unshare', ['--net', '--', 'cat'], {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true, // Ctrl-C must reach only this process
    })
    const namespace = new Namespace(holder)
    holder.stdin?.on('error', () => {}) // its exit gives the reason
    // An echo from `cat` shows that it is running in the new namespace.
    holder.stdin?.write('\n')
    const limit = AbortSignal.any([signal, AbortSignal.timeout(TOOL_MS_MAX)])
    try {
      await Promise.race([
        once(holder.stdout ?? holder, 'data', { signal: limit }),
        rejectsAtEnd(holder, 'unshare --net'),
      ])
    } catch (error) {
      await namespace[Symbol.asyncDispose]()
      throw error
    }
    return namespace
  }

  get pid(): number {
    return this.#holder.pid ?? 0
  }

  get prefix(): readonly string[] {
    return ['nsenter', `--net=/proc/${this.pid}/ns/net`, '--']
  }

  /** Runs ip(8), tc(8) or nft(8) commands in the namespace. Rejects if one of them fails. */
  async ip(
    lines: readonly string[],
    signal: AbortSignal,
    name: 'ip' | 'tc' | 'nft' = 'ip',
  ): Promise<void> {
    const [option, debian] = name === 'nft' ? ['-f', 'nftables'] : ['-batch', 'iproute2']
    const [program = '', ...args] = [...this.prefix, name, option, '-']
    const tool = spawn(program, args, {
      stdio: ['pipe', 'ignore', 'pipe'],
      signal: AbortSignal.any([signal, AbortSignal.timeout(TOOL_MS_MAX)]),
      killSignal: 'SIGKILL',
    })
    tool.stdin.on('error', () => {}) // its exit gives the reason
    tool.stdin.end(`${lines.join('\n')}\n`)
    await rejectsAtEnd(tool, `${name} (Debian: ${debian})`)
  }

  /** Lists the processes in the namespace, except the one that keeps it alive. */
  pids(): readonly number[] {
    const own = readlinkSync(`/proc/${this.pid}/ns/net`)
    return readdirSync('/proc')
      .map(Number)
      .filter((pid) => Number.isInteger(pid) && pid !== this.pid && namespaceOf(pid) === own)
  }

  /** Signals every process in the namespace, except the one that keeps it alive. */
  signalAll(signal: NodeJS.Signals): void {
    const sent = new Set([this.pid])
    // Repeat, because a process may fork before the signal reaches it.
    for (let before = 0; sent.size > before;) {
      before = sent.size
      for (const pid of this.pids()) {
        if (sent.has(pid)) continue
        sent.add(pid)
        sendIfAlive(pid, signal)
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { exitCode, signalCode, pid } = this.#holder
    if (pid === undefined || exitCode !== null || signalCode !== null) return
    const exited = once(this.#holder, 'exit')
    this.#holder.kill('SIGKILL')
    await exited
  }
}

/** Returns a process's network namespace, or undefined if the process has ended. */
function namespaceOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch {
    return undefined
  }
}

export function sendIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // It has ended.
  }
}

/** Resolves when a program exits with 0. Otherwise rejects with its first error line. */
async function rejectsAtEnd(child: ChildProcess, what: string): Promise<void> {
  let errors = ''
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (errors = `${errors}${text}`))
  try {
    const [code] = (await once(child, 'close')) as [number | null]
    if (code === 0) return
  } catch (error) {
    const { message } = error as Error
    throw new Error(`${what}: ${message}`, { cause: error })
  }
  const [line = ''] = errors.trim().split('\n')
  throw new Error(`${what}: ${line.slice(0, 200) || 'ended'}`)
}
