import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { afterEach, beforeEach, test } from 'vitest'
import { createNbdServer, type NbdServer, type NbdServerInit } from '../src/index.ts'
import { RawClient, type Reply } from '@mycelium/test-support/raw-nbd-client'

let parent: string
const servers: NbdServer[] = []
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'mycelium-nbd-'))
})
afterEach(async () => {
  for (const server of servers.splice(0)) await server.stop()
  rmSync(parent, { recursive: true })
})

const disk = createMemoryDisk({ sizeBytes: 2 ** 20 })
const volume = disk.open({ writer: 1n })
function serve(init: NbdServerInit = {}): NbdServer {
  const folder = join(parent, 'sockets')
  const server = createNbdServer({ folder, exports: [{ name: '', volume }], ...init })
  servers.push(server)
  return server
}
const dial = (server: NbdServer): Socket => connect(server.socketPath ?? assert.fail())

test('listens on a socket private to its user, replacing a stale one', async () => {
  for (const _ of [1, 2]) {
    const server = serve()
    await server.start()
    const path = server.socketPath ?? assert.fail()
    const modeOf = (file: string): string => (statSync(file).mode & 0o777).toString(8)
    assert.deepEqual([modeOf(path), modeOf(join(path, '..'))], ['600', '700'])
    const client = new RawClient(dial(server))
    await client.go()
    assert.equal((await client.request({ command: 0, length: 512 })).error, 0)
    await server.stop()
    await client.ended()
    assert.throws(() => statSync(path), { code: 'ENOENT' })
    writeFileSync(path, '')
  }
})

test('allows only one server per directory', async () => {
  const first = serve()
  await Promise.all([first.start(), first.start()])
  const second = serve()
  await assert.rejects(second.start(), { code: 'ERR_NBD_FOLDER_LOCKED' })
  await first.stop()
  await serve().start()
})

test('accepts at most connectionsMax connections', async () => {
  const server = serve({ connectionsMax: 2 })
  await server.start()
  const [one, two] = [new RawClient(dial(server)), new RawClient(dial(server))]
  await one.go()
  await two.go()
  await new RawClient(dial(server)).ended()
  one.stream.destroy()
  await two.request({ command: 3 })
  // The slot is free once the server has seen the connection close.
  for (let isIn = false; !isIn;) {
    const client = new RawClient(dial(server))
    isIn = await client.go().then(
      () => true,
      () => false,
    )
  }
})

test('stop waits for the pending requests of a disconnected client', async () => {
  const server = serve()
  await server.start()
  const client = new RawClient(dial(server))
  await client.go()
  const begun = Promise.withResolvers<void>()
  const go = Promise.withResolvers<void>()
  disk.onOperation = () => {
    begun.resolve()
    return go.promise
  }
  client.send({ command: 1, payload: Buffer.of(1) })
  await begun.promise
  client.stream.destroy()
  let isStopped = false
  const stopped = server.stop().then(() => (isStopped = true))
  await until(() => !existsSync(server.socketPath ?? ''))
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => void setImmediate(resolve))
  assert.equal(isStopped, false)
  disk.onOperation = undefined
  go.resolve()
  await stopped
})

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => void setImmediate(resolve))
}

test('rejects a directory whose socket path would be too long', () => {
  const folder = `/${'x'.repeat(102)}`
  assert.equal(serve({ folder }).socketPath, `${folder}/nbd`)
  assert.throws(() => serve({ folder: `${folder}x` }), /^RangeError: folder is too long/)
})

test('another server goes on with released connections, wherever they were', async () => {
  const first = createNbdServer({
    folder: join(parent, 'sockets'),
    exports: [{ name: '', volume }],
  })
  await first.start()
  const [busy, idle, greeted] = [1, 2, 3].map(() => new RawClient(dial(first)))
  assert(busy && idle && greeted)
  await Promise.all([busy.go(), idle.go('', false), greeted.greet()])
  const payloadOf = (index: number): Buffer => Buffer.alloc(60_000, index + 1)
  const indexes = [...Array.from({ length: 16 }).keys()]
  const writes = indexes.map((index) =>
    busy.request({ command: 1, offset: index * 2 ** 16, payload: payloadOf(index) }),
  )
  await writes[0]
  const sessions = await first.release()
  await greeted.ended()
  await assert.rejects(first.release(), { code: 'ERR_NBD_CLOSED' })
  await first.stop()

  const second = createNbdServer({
    folder: join(parent, 'sockets'),
    exports: [{ name: '', volume }],
  })
  servers.push(second)
  await second.start()
  for (const session of sessions) second.resume(session)
  for (const { error } of await Promise.all(writes)) assert.equal(error, 0)
  for (const index of indexes) {
    const read: Reply = await idle.request({ command: 0, offset: index * 2 ** 16, length: 60_000 })
    assert.deepEqual(read, { error: 0, chunk: -1, payload: payloadOf(index) })
  }
  assert.equal((await busy.request({ command: 7, length: 512 })).error, 0)
})
