/** Runs three Mycelium daemons as a contender of the benchmark. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { NodeTypeName } from '@mycelium/component'
import { carryOut } from '@mycelium/drills/testing'
import type { KnownPeer } from '@mycelium/fabric'
import type { NodeId } from '@mycelium/interface'
import type { ClientConfig, Contender, Member } from './contender.ts'
import { environment, freePorts, MemberProcess } from '@mycelium/test-support/member-process'

const MEMBERS = 3

/** The time limit for all members to become voters. */
const VOTERS_MS_MAX = 60_000
const POLL_INTERVAL_MS = 50

const bin = fileURLToPath(new URL('../../dist/bin.js', import.meta.url))
const manifest = new URL('../../package.json', import.meta.url)

const execFileAsync = promisify(execFile)

/** The directory, port and arguments of one member. */
interface MemberConfig {
  readonly folder: string
  readonly port: number
  readonly args: readonly string[]
}

/**
 * Creates three bundled daemons with default settings: 100 ms heartbeats, elections after 1,000 to
 * 2,000 ms, and each write synced to two logs before it commits. Their client is a separate node.
 *
 * @param folder - an existing directory for their data
 * @param more - returns extra arguments for a member's `up`
 */
export async function createMyceliumContender(
  folder: string,
  more: (index: number) => readonly string[] = () => [],
): Promise<Contender> {
  if (!existsSync(bin)) throw new Error(`${bin} is missing: npm run build`)
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version: string }
  const ports = await freePorts(MEMBERS)
  const configs = ports.map((port, index) => ({
    port,
    folder: join(folder, `member${index}`),
    args: more(index),
  }))
  return new MyceliumContender(`mycelium ${version}`, configs, join(folder, 'client'))
}

class MyceliumContender implements Contender {
  readonly name: string
  readonly #configs: readonly MemberConfig[]
  readonly #clientFolder: string
  /** The started processes, in member order. */
  readonly #processes: MemberProcess[] = []
  #known: readonly KnownPeer[] = []

  constructor(name: string, configs: readonly MemberConfig[], clientFolder: string) {
    this.name = name
    this.#configs = configs
    this.#clientFolder = clientFolder
  }

  get clientConfig(): ClientConfig {
    const identityFolder = join(this.#clientFolder, 'identity')
    return { contender: 'mycelium', identityFolder, members: this.#known }
  }

  async start(): Promise<void> {
    const [founder, ...others] = this.#configs
    if (founder === undefined) throw new Error('there are no members')
    await run('init', ['--name', 'bench'], founder.folder)
    this.#processes.push(launch(founder))
    await this.#untilReady(0)
    for (const config of others) await admit(founder, config.folder, 'sclerotium-dedicated')
    await admit(founder, this.#clientFolder, 'hypha')
    this.#processes.push(...others.map((config) => launch(config)))
    await Promise.all(this.#configs.map((_, index) => this.#untilReady(index)))
    this.#known = await this.#untilAllVote()
  }

  members(): readonly Member[] {
    return this.#processes
  }

  async leader(): Promise<Member> {
    for (const [index, { folder }] of this.#configs.entries()) {
      const member = this.#processes[index]
      if (!member || member.hasEnded) continue
      const { primary } = await carryOut('status', {}, { paths: { socket: socketOf(folder) } })
      if (primary.isLeader) return member
    }
    throw new Error('mycelium has no leader')
  }

  async restart(pid: number): Promise<void> {
    const index = this.#processes.findIndex((member) => member.pid === pid)
    const config = this.#configs[index]
    if (!config) throw new RangeError(`pid must be that of a member, got ${pid}`)
    await this.#processes[index]?.kill()
    this.#processes[index] = launch(config)
    await this.#untilReady(index)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((member) => member.kill()))
  }

  async #untilReady(index: number): Promise<void> {
    const socket = socketOf(this.#configs[index]?.folder ?? '')
    await this.#processes[index]?.untilReady(() =>
      carryOut('kv.get', { key: 'any' }, { paths: { socket: socket } }),
    )
  }

  /** Waits until the members that joined as learners have caught up and been promoted. */
  async #untilAllVote(): Promise<readonly KnownPeer[]> {
    const socket = socketOf(this.#configs[0]?.folder ?? '')
    const deadlineMs = performance.now() + VOTERS_MS_MAX
    for (;;) {
      const { members } = await carryOut('members.list', {}, { paths: { socket: socket } })
      if (members.length === MEMBERS && members.every(({ role }) => role !== 'learner')) break
      if (performance.now() > deadlineMs) {
        throw new Error(`after ${VOTERS_MS_MAX} ms not all members vote`)
      }
      await delay(POLL_INTERVAL_MS)
    }
    return await Promise.all(
      this.#configs.map(async ({ folder }) => {
        const { node, listening } = await carryOut(
          'status',
          {},
          { paths: { socket: socketOf(folder) } },
        )
        return { peer: node as NodeId, addresses: listening }
      }),
    )
  }
}

function launch({ folder, port, args: more }: MemberConfig): MemberProcess {
  const args = [
    'up',
    '--listen',
    `/ip4/127.0.0.1/tcp/${port}`,
    ...directoryOptions(folder),
    ...more,
  ]
  return new MemberProcess([process.execPath, bin, ...args], `${folder}.log`)
}

/** Joins a node with a token from the founder. */
async function admit(founder: MemberConfig, folder: string, nodeType: NodeTypeName): Promise<void> {
  const { token } = await carryOut(
    'token.create',
    { nodeType },
    { paths: { socket: socketOf(founder.folder) } },
  )
  await run('join', ['--token-file', '-'], folder, token)
}

async function run(
  name: string,
  args: readonly string[],
  folder: string,
  input = '',
): Promise<void> {
  const own = [bin, name, ...args, ...directoryOptions(folder)]
  const running = execFileAsync(process.execPath, own, { env: environment() })
  running.child.stdin?.end(input)
  await running
}

/**
 * Returns a node's directory options. The config directory never exists, so that this machine's own
 * configuration is ignored.
 */
export function directoryOptions(folder: string): readonly string[] {
  return ['--data-dir', folder, '--config-dir', `${folder}.no-config`]
}

export function socketOf(folder: string): string {
  return join(folder, 'mycelium.sock')
}
