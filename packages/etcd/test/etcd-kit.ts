/** Starts in-process replicas with a server each, a real etcd, and clients of both. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request as plainRequest } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createPrimary, foundGroup, type KeySpace, OPEN_POLICY } from '@mycelium/spores'
import { Etcd3, type IWatchResponse } from 'etcd3'
import Long from 'long'
import protobuf from 'protobufjs'
import { expect, vi } from 'vitest'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import {
  certifyClient,
  certifyServer,
  createAuthority,
  type Credentials,
  type EtcdDeps,
  serveEtcd,
} from '../src/index.ts'

// Under vitest's export conditions, protobufjs does not find `Long` and would round large numbers.
protobuf.util.Long = Long
protobuf.configure()

export const PATIENCE = { timeout: 60_000, interval: 20 }

const AUTHORITY = createAuthority()
export const CLIENT: Credentials = certifyClient(AUTHORITY, 'test')
export const SERVER: Credentials = certifyServer(AUTHORITY, ['127.0.0.1', 'localhost'])

/** The clients of one server. */
export class Target {
  readonly url: string
  readonly client: Etcd3
  readonly files: Credentials

  constructor(url: string, files: Credentials) {
    this.url = url
    this.files = files
    const { ca, key, cert } = CLIENT
    const credentials = {
      rootCertificate: Buffer.from(ca),
      privateKey: Buffer.from(key),
      certChain: Buffer.from(cert),
    }
    const grpcOptions = {
      'grpc.enable_http_proxy': 0,
      'grpc.ssl_target_name_override': 'localhost',
    }
    this.client = new Etcd3({ hosts: url, grpcOptions, ...(this.#isSecure && { credentials }) })
  }

  get #isSecure(): boolean {
    return this.url.startsWith('https:')
  }

  etcdctl(
    args: readonly string[],
    input = '',
  ): Promise<{ code: unknown; out: string; err: string }> {
    const { ca, cert, key } = this.files
    const tls = this.#isSecure ? ['--cacert', ca, '--cert', cert, '--key', key] : []
    const all = [
      '--endpoints',
      this.url,
      '--command-timeout',
      '60s',
      '--dial-timeout',
      '60s',
      ...tls,
    ]
    return new Promise((resolve) => {
      const program = join(STOCK_PROGRAMS, 'etcdctl')
      const child = execFile(program, [...all, ...args], { env: {} }, (error, out, err) => {
        resolve({ code: error?.code ?? 0, out, err })
      })
      child.stdin?.on('error', () => {}).end(input) // most commands read none
    })
  }

  /**
   * Sends an HTTP request.
   * @param body - the body of a POST; without it, the request is a GET
   */
  http(path: string, body?: string, credentials: Partial<Credentials> = CLIENT) {
    const options = { method: body === undefined ? 'GET' : 'POST', agent: false, ...credentials }
    return new Promise<IncomingMessage>((resolve, reject) => {
      const ask = this.#isSecure ? request : plainRequest
      ask(this.url + path, options, resolve)
        .on('error', reject)
        .end(body)
    })
  }
}

export class Kit implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'mycelium-etcd-'))
  readonly #ends = new AsyncDisposableStack()
  readonly #files = { ca: '', cert: '', key: '' }

  constructor() {
    this.#ends.defer(() => rmSync(this.folder, { recursive: true }))
    for (const part of ['ca', 'cert', 'key'] as const)
      this.#files[part] = this.put(part, CLIENT[part])
  }

  put(name: string, content: string): string {
    writeFileSync(join(this.folder, name), content)
    return join(this.folder, name)
  }

  /** Starts replicas, and returns a key space accessor for each. The first is the leader. */
  async keepers(count: number): Promise<((name: string) => KeySpace)[]> {
    const names = Array.from({ length: count }, (_, at) => `keeper-${at}` as NodeId)
    const network = () => createMemoryTransports({}, names, { messageBytesMax: 2 ** 21 }).transports
    const [raft, primary, leases] = [network(), network(), network()]
    const all = []
    for (const [at, self] of names.entries()) {
      const folder = join(this.folder, self)
      if (at === 0) await foundGroup({}, { folder, self })
      const transports = { raft: raft[at]!, primary: primary[at]!, leases: leases[at]! }
      const node = this.#ends.use(createPrimary({ transports, policy: OPEN_POLICY }, { folder }))
      await node.start()
      await vi.waitFor(() => expect(node.status().phase).toBe('member'), PATIENCE)
      all.push((name: string) => node.keySpace(name))
    }
    return all
  }

  async serve(deps: EtcdDeps): Promise<Target> {
    const { port } = this.#ends.use(await serveEtcd(deps, { credentials: SERVER }))
    return this.#target(`https://127.0.0.1:${port}`)
  }

  /** Starts an unmodified etcd with one member. */
  async etcd(): Promise<Target> {
    const [url = '', peer = ''] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
    const member = this.run('etcd', [
      ...['--data-dir', join(this.folder, 'etcd'), '--initial-cluster', `default=${peer}`],
      ...['--listen-client-urls', url, '--advertise-client-urls', url],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
    ])
    const target = this.#target(url)
    await member.untilReady(async () => expect((await target.http('/health')).statusCode).toBe(200))
    return target
  }

  run(program: string, args: readonly string[]): MemberProcess {
    const log = join(this.folder, `${program}.log`)
    const running = new MemberProcess([join(STOCK_PROGRAMS, program), ...args], log)
    this.#ends.defer(() => running.kill())
    return running
  }

  #target(url: string): Target {
    const target = new Target(url, this.#files)
    this.#ends.defer(() => target.client.close())
    return target
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}

/** Opens a Watch stream that the test drives message by message. */
export async function openWatch({ url, files }: Target) {
  // Use a separate client, because etcd3 closes all its channels when a stream is cancelled.
  const { client } = new Target(url, files)
  const stream = await client.watchClient.watch()
  const responses = (stream as unknown as AsyncIterable<IWatchResponse>)[Symbol.asyncIterator]()
  stream.on('error', () => {}) // cancelling emits an error
  return {
    write: (request: object): void => stream.write(request),
    next: async () => (await responses.next()).value as IWatchResponse,
    [Symbol.dispose]: (): void => {
      stream.cancel()
      client.close()
    },
  }
}
