/** A store in a temporary directory, behind its server and a tunnel, on a clock that tests move. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '@mycelium/interface'
import { onTestFinished } from 'vitest'
import { AppendOnlyStore } from '../../src/backups/append-only-store.ts'
import { createStoreFolder } from '../../src/backups/layout.ts'
import { RestServer } from '../../src/backups/rest-server.ts'
import { openTunnel, type Tunnel } from '../../src/backups/tunnel.ts'

export const MEBIBYTE: number = 2 ** 20
export const OWNER = 'garden/backups'

export const idOf = (content: string | Uint8Array): string => hash('sha256', content)

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'bridge-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export interface Answer {
  readonly status: number
  readonly text: string
}

export class ServedStore {
  readonly folder: string
  readonly policy: { sizeBytes: number; deletableUntil?: number }
  tunnel!: Tunnel
  files!: AppendOnlyStore
  #server: RestServer
  #port = 0
  #time = 0
  readonly #timers = new Map<() => void, number>()
  readonly #clock: Clock = {
    now: () => this.#time,
    unixMs: () => this.#time,
    schedule: (at, callback) => {
      this.#timers.set(callback, at)
      return () => void this.#timers.delete(callback)
    },
  }

  static async start(sizeBytes: number, folder: string = newFolder()): Promise<ServedStore> {
    await createStoreFolder(folder, OWNER)
    const served = new ServedStore(folder, sizeBytes)
    const listener = createServer((socket) => served.#server.serve(socket)).listen(0, '127.0.0.1')
    await once(listener, 'listening')
    served.#port = (listener.address() as AddressInfo).port
    served.tunnel = await openTunnel(async () => served.connect())
    onTestFinished(async () => {
      await served.tunnel[Symbol.asyncDispose]()
      await served.#server[Symbol.asyncDispose]()
      listener.close()
    })
    return served
  }

  private constructor(folder: string, sizeBytes: number) {
    this.folder = folder
    this.policy = { sizeBytes }
    this.#server = this.#newServer()
  }

  async restart(): Promise<void> {
    await this.#server[Symbol.asyncDispose]()
    this.#server = this.#newServer()
  }

  advance(ms: number): void {
    this.#time += ms
    for (const [callback, at] of new Map(this.#timers))
      if (at <= this.#time && this.#timers.delete(callback)) callback()
  }

  allowDeletion(ms: number): void {
    this.policy.deletableUntil = this.#time + ms
  }

  /** Connects to the server itself, without the tunnel. */
  connect(): Socket {
    return connect(this.#port, '127.0.0.1').on('error', () => {})
  }

  /** Sends one request exactly as it is given, so that no client normalises its path. */
  async ask(line: string, body: string | Uint8Array = '', header = 'x: y'): Promise<Answer> {
    const socket = this.connect()
    const length = Buffer.byteLength(body)
    socket.write(`${line} HTTP/1.1\r\nhost: store\r\n${header}\r\n`)
    socket.write(`content-length: ${length}\r\n\r\n`)
    socket.write(body)
    return await answerOf(socket).finally(() => socket.destroy())
  }

  add(kind: string, content: string | Uint8Array): Promise<Answer> {
    return this.ask(`POST /${kind}/${idOf(content)}`, content)
  }

  async usedBytes(): Promise<number> {
    return (JSON.parse((await this.ask('GET /usage')).text) as { usedBytes: number }).usedBytes
  }

  #newServer(): RestServer {
    const init = { folder: this.folder, owner: OWNER, policy: () => this.policy }
    this.files = new AppendOnlyStore(this.#clock, init)
    return new RestServer({ clock: this.#clock }, this.files)
  }
}

/** Reads one response whose body is empty, has a stated length, or is a single chunk. */
export async function answerOf(socket: Socket): Promise<Answer> {
  let received = ''
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    received += (chunk as Buffer).toString('latin1')
    const [, status, headers = '', rest = ''] = /^\S+ (\d+)(.*?)\r\n\r\n(.*)$/s.exec(received) ?? []
    const length = Number(/content-length: (\d+)/i.exec(headers)?.[1] ?? 0)
    const text = /chunked/i.test(headers)
      ? /^\w+\r\n(.*)\r\n0\r\n\r\n$/s.exec(rest)?.[1]
      : rest.length >= length
        ? rest
        : undefined
    if (status !== undefined && text !== undefined) return { status: Number(status), text }
  }
  throw new Error('the connection has ended without a response')
}
