import { on, once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { KeyWriter, type WriterEvent } from '../../src/drill/key-writer.ts'

const { signal } = new AbortController()
const acknowledged: unknown = expect.any(Number)

/** A fake Redis server with injectable faults. It supports only what the writer uses. */
class Store {
  readonly server: Server = createServer((socket) => this.#serve(socket))
  readonly sockets: Socket[] = []
  readonly #counts = new Map<string, number>()
  runId = 'abc123'
  /** Called after each key was counted. */
  onCount: (key: string, counts: Map<string, number>) => void = () => {}

  #serve(socket: Socket): void {
    this.sockets.push(socket)
    socket.on('error', () => {})
    const lines = createInterface({ input: socket }).on('error', () => {})
    lines.on('line', (line) => {
      if (socket.writable) socket.write(this.#answer(line))
    })
  }

  #answer(line: string): string {
    const [command = '', ...keys] = line.split(' ')
    const textOf = (text: string): string => `$${text.length}\r\n${text}\r\n`
    switch (command) {
      case 'INFO':
        return textOf(`# Server\r\nredis_version:7\r\nrun_id:${this.runId}\r\n`)
      case 'INCR': {
        const [key = ''] = keys
        const count = (this.#counts.get(key) ?? 0) + 1
        this.#counts.set(key, count)
        this.onCount(key, this.#counts)
        return `:${count}\r\n`
      }
      case 'MGET': {
        const values = keys.map((key) => this.#counts.get(key))
        const texts = values.map((value) => (value === undefined ? '$-1\r\n' : textOf(`${value}`)))
        return `*${keys.length}\r\n${texts.join('')}`
      }
      default:
        return '-ERR unknown command\r\n'
    }
  }
}

let store: Store
let writer: KeyWriter
let next: () => Promise<WriterEvent>

beforeEach(async () => {
  store = new Store()
  await once(store.server.listen(0, '127.0.0.1'), 'listening')
  const { port } = store.server.address() as AddressInfo
  const told = new EventTarget()
  const events = on(told as unknown as NodeJS.EventEmitter, 'told') as AsyncIterator<
    [CustomEvent<WriterEvent>]
  >
  next = async () => ((await events.next()).value as [CustomEvent<WriterEvent>])[0].detail
  writer = new KeyWriter({ host: '127.0.0.1', port }, (detail) => {
    told.dispatchEvent(new CustomEvent('told', { detail }))
  })
})
afterEach(() => {
  store.server.close()
  for (const socket of store.sockets) socket.destroy()
})

/** Writes until there are `count` keys. */
async function write(count: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const { onCount } = store
  store.onCount = (key, counts) => {
    onCount(key, counts)
    if (counts.size >= count) resolve()
  }
  await writer.start(signal)
  await promise
}

it('finds each key exactly once if the server has lost nothing', async () => {
  await write(3)
  writer.report()
  const report = await next()
  expect(report).toMatchObject({ type: 'report', runId: 'abc123' })
  expect(report).not.toHaveProperty('problem')
  await writer.check(signal)
  expect(await next()).toEqual({
    type: 'checked',
    acknowledged,
    missing: 0,
    duplicated: 0,
    runId: 'abc123',
  })
  expect(store.sockets).toHaveLength(2)
})

it('finds missing and duplicated keys on all pages', async () => {
  const missing = ['key:1', 'key:500']
  const duplicated = ['key:2', 'key:501', 'key:1001']
  store.onCount = (key, counts) => {
    if (missing.includes(key)) counts.delete(key)
    if (duplicated.includes(key)) counts.set(key, 2)
  }
  await write(1_010)
  store.runId = 'def456'
  await writer.check(signal)
  expect(await next()).toEqual({
    type: 'checked',
    acknowledged,
    missing: 2,
    duplicated: 3,
    runId: 'def456',
  })
})

it('reports a lost connection, and does not reconnect to keep writing', async () => {
  await write(3)
  const [socket] = store.sockets
  socket?.destroy()
  writer.report()
  let report = await next()
  // A response may still have been in flight.
  for (; report.type === 'report' && report.problem === undefined; report = await next()) {
    writer.report()
  }
  expect(report).toMatchObject({ type: 'report', problem: expect.any(String) as string })
  writer.report()
  expect(await next()).toEqual({ ...report, gapMs: 0 })
  expect(store.sockets).toHaveLength(1)
  await writer.check(signal)
  expect(await next()).toMatchObject({ type: 'checked', missing: 0, duplicated: 0 })
})

it('reports the waits of paced requests, and the end of their connection', async () => {
  const { port } = store.server.address() as AddressInfo
  let told = Promise.withResolvers<WriterEvent>()
  const paced = new KeyWriter({ host: '127.0.0.1', port, paced: true }, (one) => told.resolve(one))
  const after = async (act: () => unknown): Promise<WriterEvent> => {
    told = Promise.withResolvers()
    await act()
    return await told.promise
  }
  await paced.start(signal)
  expect(await after(() => paced.report())).toMatchObject({ waits: { requests: acknowledged } })
  store.sockets[0]?.destroy()
  const ended = await after(() => paced.report())
  expect(ended).toHaveProperty('problem')
  expect(ended).not.toHaveProperty('waits')
  expect(await after(() => paced.check(signal))).toMatchObject({ missing: 0, duplicated: 0 })
})
