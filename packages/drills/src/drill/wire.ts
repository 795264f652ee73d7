import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readlinkSync } from 'node:fs'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { messageOf } from '@mycelium/interface/errors'
import { Child, ownProgram } from '../demo/child.ts'
import type { SwitchCommand, SwitchInit } from '../internal/delayed-switch.ts'
import type { DelayedLine } from './delayed-switch.ts'

/** Where one node of a drill runs. */
export interface Place {
  /** A program, with its arguments, that runs a command there. */
  readonly prefix: readonly string[]
  /** IPv4. */
  readonly address: string
  /** Multiaddr to listen on. */
  readonly listen: string
  /** Cuts it off from all others, silently, or connects it again. Absent: that is not possible. */
  setConnected?(isConnected: boolean): Promise<void>
  /** Whether what it sends gets out; it hears the others all the same. Absent: not possible. */
  setHeard?(isHeard: boolean): Promise<void>
  /** Whether what it sends to this address gets out. Absent: not possible. */
  setReaching?(address: string, isReaching: boolean): Promise<void>
  /** Its address in a second network, beside the first. Absent: not possible. */
  readonly other?: {
    readonly listen: string
    /** Whether what it sends there gets out. */
    setHeard(isHeard: boolean): Promise<void>
  }
  /** Sends all processes there a signal: with SIGKILL the machine fails. Absent: not possible. */
  signalAll?(signal: NodeJS.Signals): void
}

/** What the nodes of a drill are connected by. Disposing ends it; none must run there any more. */
export interface Wire extends AsyncDisposable {
  /** In words. */
  readonly description: string
  readonly places: readonly Place[]
}

/** How long the programs of the operating system may take, in milliseconds. */
const TOOL_MS_MAX = 10_000

const PORT = 7_946
/** Each machine has an address in both. */
const NETWORKS = ['10.203.0', '10.204.0'] as const

/** Daemons live on when their parent dies: not these, also where nobody can end them in order. */
const LEASH = ['setpriv', '--pdeathsig', 'KILL', '--']

/**
 * Makes `count` places with addresses of their own: each in a network namespace of its own, all on
 * one bridge in yet another, so that the machine's own network is not touched. Where that may not
 * be, on loopback addresses; the description says why.
 *
 * The namespaces have no names: they are gone when the last process in them is.
 *
 * @param count - at most 250: a /24 holds them all
 * @param line - what the links between them are like; absent: as fast as the kernel
 */
export async function createWire(
  count: number,
  signal: AbortSignal,
  line?: DelayedLine,
): Promise<Wire> {
  const wire = await createBareWire(count, signal, line)
  const { status } = spawnSync(LEASH[0] ?? '', [...LEASH.slice(1), 'true'], { stdio: 'ignore' })
  if (status !== 0) return wire // an old system: only SIGKILL for us leaves them behind
  const places = wire.places.map((place) => ({ ...place, prefix: [...place.prefix, ...LEASH] }))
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

/** How machines are plugged together. */
interface Hub {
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

/** Its interfaces stay its own, wherever they are. */
async function createDelayedSwitch(
  made: AsyncDisposableStack,
  hub: Namespace,
  { delayMs, megabits, ports }: SwitchInit,
  signal: AbortSignal,
): Promise<Hub> {
  const waiting: (() => void)[] = []
  const args = ['--ports', ports, '--delay-ms', delayMs, '--megabits', megabits].map(String)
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
  }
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
    })
  }
  const ends = made.move()
  return {
    description: line
      ? `${2 * line.delayMs} ms from each other and back, with ${line.megabits} Mbit/s each`
      : 'each in a network namespace of its own, on one bridge',
    places,
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}

/** A network namespace, which lives as long as a process that only waits for us to end. */
class Namespace implements AsyncDisposable {
  readonly #holder: ChildProcess

  private constructor(holder: ChildProcess) {
    this.#holder = holder
  }

  static async create(signal: AbortSignal): Promise<Namespace> {
    // Its input is closed with our death too, whatever that is.
    const holder = spawn('unshare', ['--net', '--', 'cat'], {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true, // Ctrl-C is for us
    })
    const namespace = new Namespace(holder)
    holder.stdin?.on('error', () => {}) // its end says more
    // `cat` answers: so it is there, and in its namespace.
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

  /** Carries out lines of ip-link(8), ip-address(8). Rejects if one of them fails. */
  async ip(lines: readonly string[], signal: AbortSignal): Promise<void> {
    const [program = '', ...args] = [...this.prefix, 'ip', '-batch', '-']
    const tool = spawn(program, args, {
      stdio: ['pipe', 'ignore', 'pipe'],
      signal: AbortSignal.any([signal, AbortSignal.timeout(TOOL_MS_MAX)]),
      killSignal: 'SIGKILL',
    })
    tool.stdin.on('error', () => {}) // its end says more
    tool.stdin.end(`${lines.join('\n')}\n`)
    await rejectsAtEnd(tool, 'ip (Debian: iproute2)')
  }

  /** To all but the one that keeps it. */
  signalAll(signal: NodeJS.Signals): void {
    const own = readlinkSync(`/proc/${this.pid}/ns/net`)
    const sent = new Set([this.pid])
    // Some may start others before the signal reaches them.
    for (let before = 0; sent.size > before;) {
      before = sent.size
      for (const name of readdirSync('/proc')) {
        const pid = Number(name)
        if (!Number.isInteger(pid) || sent.has(pid) || namespaceOf(pid) !== own) continue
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

/** Nothing for a process that has just ended. */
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

/** Resolves when a program ends with exit code 0; rejects with what it complained of. */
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
