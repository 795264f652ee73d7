/** Links of known speed between two network namespaces. Needs Linux and root. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { missingTools } from './system.ts'

const TOOLS = ['ip', 'tc', 'nft', 'nsenter', 'setpriv', 'unshare']
const DEBIAN_PACKAGES = 'iproute2 nftables util-linux'

/** The maximum queueing delay of a link. */
const QUEUE_MS = 20
/** A burst holds the largest packet, 64 KiB, and what is due between two wake-ups of the shaper. */
const BURST_BYTES_MIN: number = 128 * 1024
const BURST_MS = 2

const TABLE = 'fault'
/** The nftables rule for each fault, which applies to packets that arrive on `device`. */
const FAULTS = {
  /** Drops packets silently. */
  drop: (device: string): string => `iifname "${device}" drop`,
  /** Resets connections at both ends, and refuses new ones. */
  reset: (device: string): string =>
    `iifname "${device}" tcp flags & rst == 0 reject with tcp reset`,
} as const
export type Fault = keyof typeof FAULTS

/**
 * The `setpriv` arguments that kill a child when this process dies, for whatever reason. A
 * namespace disappears with its last process.
 */
const WITH_US = ['--pdeathsig', 'KILL']

/**
 * A script that creates, shapes and breaks a link, to probe for support in a temporary namespace.
 */
const PROBE = `
ip link add probe0 type veth peer name probe1
tc qdisc add dev probe0 root tbf rate 1mbit burst 64kb latency 20ms
${nftInput('probe0', 'reset')
  .map((rule) => `nft '${rule}'`)
  .join('\n')}`

/** Returns why a {@link ShapedNetwork} cannot be created here, or an empty string if it can. */
export function whyNoShapedNetwork(): string {
  const missing = missingTools(TOOLS, DEBIAN_PACKAGES)
  if (missing !== undefined) return missing
  if (process.getuid?.() !== 0) return 'root is needed for network namespaces'
  const { status, stderr } = spawnSync('unshare', ['--net', 'sh', '-ec', PROBE], {
    encoding: 'utf8',
  })
  return status === 0 ? '' : `no shaped network namespaces here: ${stderr.trim()}`
}

/** One network namespace. */
export class Namespace {
  readonly #holder: ChildProcess
  readonly pid: number

  private constructor(holder: ChildProcess, pid: number) {
    this.#holder = holder
    this.pid = pid
  }

  static async create(): Promise<Namespace> {
    const script = 'ip link set lo up && echo ready && exec cat'
    const args = [...WITH_US, 'unshare', '--net', 'sh', '-c', script]
    const holder = spawn('setpriv', args, { stdio: ['pipe', 'pipe', 'inherit'] })
    // Until the child prints, it may still be in this process's namespace.
    await Promise.race([
      once(holder.stdout, 'data'),
      once(holder, 'exit').then(() => Promise.reject(new Error('no network namespace was made'))),
    ])
    if (holder.pid === undefined) throw new Error('no network namespace was made')
    return new Namespace(holder, holder.pid)
  }

  /** Returns a command line that runs `command` in this namespace, and dies with this process. */
  commandLine(command: string, args: readonly string[]): [string, string[]] {
    const enter = [`--net=/proc/${this.pid}/ns/net`, 'setpriv', ...WITH_US]
    return ['nsenter', [...enter, command, ...args]]
  }

  /**
   * Runs `command` and returns its output.
   * @throws {Error} if it fails
   */
  run(command: string, args: readonly string[]): string {
    return execFileSync(...this.commandLine(command, args), { encoding: 'utf8' })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const exited = once(this.#holder, 'exit')
    this.#holder.kill('SIGKILL')
    await exited
  }
}

/** The addresses at the two ends of a link, which has its own subnet. */
export interface ShapedLink {
  readonly near: string
  readonly far: string
}

/** Two namespaces and the links between them. */
export class ShapedNetwork {
  readonly near: Namespace
  readonly far: Namespace
  readonly links: readonly ShapedLink[]

  private constructor(near: Namespace, far: Namespace, links: readonly ShapedLink[]) {
    this.near = near
    this.far = far
    this.links = links
  }

  /** @param megabits - the speed of each link in Mbit/s per direction, including headers */
  static async create(megabits: readonly number[]): Promise<ShapedNetwork> {
    const [near, far] = await Promise.all([Namespace.create(), Namespace.create()])
    const links = megabits.map((_, index) => ({
      near: `10.77.${index}.1`,
      far: `10.77.${index}.2`,
    }))
    const network = new ShapedNetwork(near, far, links)
    links.forEach((addresses, index) => {
      const device = deviceOf(index)
      const veth = ['type', 'veth', 'peer', 'name', device, 'netns', `${far.pid}`]
      near.run('ip', ['link', 'add', device, ...veth])
      for (const side of ['near', 'far'] as const) {
        const namespace = network[side]
        namespace.run('ip', ['address', 'add', `${addresses[side]}/24`, 'dev', device])
        namespace.run('ip', ['link', 'set', device, 'up'])
      }
      network.shape(index, megabits[index] ?? 1)
    })
    return network
  }

  shape(link: number, megabits: number): void {
    const burst = Math.max(BURST_BYTES_MIN, (megabits * 1e6 * BURST_MS) / 8_000)
    const shaper = ['rate', `${megabits}mbit`, 'burst', `${burst}`, 'latency', `${QUEUE_MS}ms`]
    for (const side of [this.near, this.far]) {
      side.run('tc', ['qdisc', 'replace', 'dev', deviceOf(link), 'root', 'tbf', ...shaper])
    }
  }

  /** Applies `fault` to these links, and restores all others. */
  break(links: readonly number[], fault: Fault): void {
    const rules = links.flatMap((link) => nftInput(deviceOf(link), fault))
    for (const side of [this.near, this.far]) {
      side.run('nft', [['flush ruleset', ...rules].join('\n')])
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.near[Symbol.asyncDispose](), this.far[Symbol.asyncDispose]()])
  }
}

function deviceOf(link: number): string {
  return `link${link}`
}

/** Returns the nft commands that apply `fault` to all packets that arrive on `device`. */
function nftInput(device: string, fault: Fault): readonly string[] {
  return [
    `add table inet ${TABLE}`,
    `add chain inet ${TABLE} input { type filter hook input priority 0; }`,
    `add rule inet ${TABLE} input ${FAULTS[fault](device)}`,
  ]
}
