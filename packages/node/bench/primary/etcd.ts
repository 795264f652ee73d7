/** Runs a three-member etcd cluster as a contender of the benchmark. */
import { join } from 'node:path'
import type { ClientConfig, Contender, Member } from './contender.ts'
import { decodeIsLeader, encodeGet, RANGE, STATUS } from './etcd-api.ts'
import type { EtcdProgram } from './etcd-program.ts'
import { GrpcChannel } from './grpc.ts'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'

const MEMBERS = 3

/** The endpoint of one member, and the command that starts it. */
interface MemberConfig {
  readonly endpoint: string
  readonly command: readonly string[]
  readonly logFile: string
}

/**
 * Creates three etcd members with default settings: 100 ms heartbeats, elections after 1,000 ms,
 * and each write synced to the log before it commits.
 *
 * @param folder - an existing directory for their data
 * @param more - returns extra arguments for a member, which override the others
 */
export async function createEtcdContender(
  { path, name }: EtcdProgram,
  folder: string,
  more: (index: number, clientUrl: string) => readonly string[] = () => [],
): Promise<Contender> {
  const ports = await freePorts(2 * MEMBERS)
  const url = (index: number): string => `http://127.0.0.1:${ports[index]}`
  const indexes = Array.from({ length: MEMBERS }, (_, index) => index)
  const cluster = indexes.map((index) => `member${index}=${url(MEMBERS + index)}`).join(',')
  const configs = indexes.map((index) => ({
    endpoint: `127.0.0.1:${ports[index]}`,
    logFile: join(folder, `member${index}.log`),
    command: [
      path,
      ...['--name', `member${index}`, '--data-dir', join(folder, `member${index}`)],
      ...['--listen-client-urls', url(index), '--advertise-client-urls', url(index)],
      ...['--listen-peer-urls', url(MEMBERS + index)],
      ...['--initial-advertise-peer-urls', url(MEMBERS + index)],
      ...['--initial-cluster', cluster, '--logger', 'zap', '--log-level', 'error'],
      ...more(index, url(index)),
    ],
  }))
  return new EtcdContender(name, configs)
}

class EtcdContender implements Contender {
  readonly name: string
  readonly clientConfig: ClientConfig
  readonly #configs: readonly MemberConfig[]
  #processes: readonly MemberProcess[] = []

  constructor(name: string, configs: readonly MemberConfig[]) {
    this.name = name
    this.#configs = configs
    this.clientConfig = { contender: 'etcd', endpoints: configs.map(({ endpoint }) => endpoint) }
  }

  async start(): Promise<void> {
    this.#processes = this.#configs.map(
      ({ command, logFile }) => new MemberProcess(command, logFile),
    )
    await Promise.all(this.#processes.map((_, index) => this.#untilReady(index)))
  }

  members(): readonly Member[] {
    return this.#processes
  }

  async leader(): Promise<Member> {
    for (const [index, { endpoint }] of this.#configs.entries()) {
      const member = this.#processes[index]
      if (!member || member.hasEnded) continue
      if (decodeIsLeader(await ask(endpoint, STATUS, new Uint8Array()))) return member
    }
    throw new Error('etcd has no leader')
  }

  async restart(pid: number): Promise<void> {
    const index = this.#processes.findIndex((member) => member.pid === pid)
    const config = this.#configs[index]
    if (!config) throw new RangeError(`pid must be that of a member, got ${pid}`)
    await this.#processes[index]?.kill()
    this.#processes = this.#processes.with(index, new MemberProcess(config.command, config.logFile))
    await this.#untilReady(index)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((member) => member.kill()))
  }

  async #untilReady(index: number): Promise<void> {
    const endpoint = this.#configs[index]?.endpoint ?? ''
    await this.#processes[index]?.untilReady(() => ask(endpoint, RANGE, encodeGet('any')))
  }
}

/** Makes one call on a new connection. */
async function ask(endpoint: string, path: string, message: Uint8Array): Promise<Uint8Array> {
  const channel = new GrpcChannel(endpoint)
  try {
    return await channel.call(path, message)
  } finally {
    channel.close()
  }
}
