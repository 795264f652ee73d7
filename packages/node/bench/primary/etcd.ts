import { join } from 'node:path'
import type { ClientConfig, Contender, Member } from './contender.ts'
import { decodeIsLeader, encodeGet, RANGE, STATUS } from './etcd-api.ts'
import type { EtcdProgram } from './etcd-program.ts'
import { GrpcChannel } from './grpc.ts'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'

const MEMBERS = 3

/** The endpoint of one member, and the command that starts it. */
interface Place {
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
  const places = indexes.map((index) => ({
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
  return new EtcdContender(name, places)
}

class EtcdContender implements Contender {
  readonly name: string
  readonly clientConfig: ClientConfig
  readonly #places: readonly Place[]
  #processes: readonly MemberProcess[] = []

  constructor(name: string, places: readonly Place[]) {
    this.name = name
    this.#places = places
    this.clientConfig = { contender: 'etcd', endpoints: places.map(({ endpoint }) => endpoint) }
  }

  async start(): Promise<void> {
    this.#processes = this.#places.map(
      ({ command, logFile }) => new MemberProcess(command, logFile),
    )
    await Promise.all(this.#processes.map((_, index) => this.#untilReady(index)))
  }

  members(): readonly Member[] {
    return this.#processes
  }

  async leader(): Promise<Member> {
    for (const [index, { endpoint }] of this.#places.entries()) {
      const member = this.#processes[index]
      if (!member || member.hasEnded) continue
      if (decodeIsLeader(await ask(endpoint, STATUS, new Uint8Array()))) return member
    }
    throw new Error('etcd has no leader')
  }

  async restart(pid: number): Promise<void> {
    const index = this.#processes.findIndex((member) => member.pid === pid)
    const place = this.#places[index]
    if (!place) throw new RangeError(`pid must be that of a member, got ${pid}`)
    await this.#processes[index]?.kill()
    this.#processes = this.#processes.with(index, new MemberProcess(place.command, place.logFile))
    await this.#untilReady(index)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((member) => member.kill()))
  }

  async #untilReady(index: number): Promise<void> {
    const endpoint = this.#places[index]?.endpoint ?? ''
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
