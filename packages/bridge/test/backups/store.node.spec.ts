import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { globSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  CONNECTIONS_MAX,
  FILE_BYTES_MAX,
  FILE_UNIT_BYTES,
  IDLE_MS,
  LOCKS_MAX,
  PIPELINED_MAX,
  RECOUNT_MS,
  SMALL_FILE_BYTES_MAX,
} from '../../src/backups/constants.ts'
import { createStoreFolder } from '../../src/backups/layout.ts'
import { openTunnel } from '../../src/backups/tunnel.ts'
import { answerOf, idOf, MEBIBYTE, newFolder, OWNER, ServedStore } from './served-store.ts'

const PATIENCE = { timeout: 20_000 }
const OK = { status: 200, text: '' }
/** With this limit, 95 % are a little over 19 units. */
const TWENTY_UNITS = 20 * FILE_UNIT_BYTES + 1_024
const NO_MOUNT =
  spawnSync('unshare', ['--mount', 'true']).status === 0 ? '' : ' (skipped: it needs root)'

const unfinishedOf = ({ folder }: ServedStore): string[] => readdirSync(join(folder, 'unfinished'))
const packsOf = ({ folder }: ServedStore): string[] => globSync(join(folder, 'data/*/*'))

/** Sends all of an upload but its last byte, and waits until the store is writing it. */
async function beginUpload(store: ServedStore, path: string, content: Buffer) {
  const [socket, before] = [store.connect(), unfinishedOf(store).length]
  socket.write(`POST ${path} HTTP/1.1\r\nhost: a\r\ncontent-length: ${content.length}\r\n\r\n`)
  socket.write(content.subarray(0, -1))
  await vi.waitFor(() => expect(unfinishedOf(store)).toHaveLength(before + 1), PATIENCE)
  return { socket, finish: () => (socket.write(content.subarray(-1)), answerOf(socket)) }
}

describe('an append-only store', { timeout: 60_000 }, () => {
  it('lists and returns what it was given, also in parts', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    const [name, path] = [idOf('0123456789'), `/data/${idOf('0123456789')}`]
    expect((await store.ask(`GET ${path}`)).status).toBe(404)
    expect(await store.add('data', '0123456789')).toEqual(OK)
    expect(await store.ask(`GET ${path}`)).toEqual({ status: 200, text: '0123456789' })
    const part = (range: string) => store.ask(`GET ${path}`, '', `range: bytes=${range}`)
    expect(await part('2-4')).toEqual({ status: 206, text: '234' })
    expect(await part('8-')).toEqual({ status: 206, text: '89' })
    expect(await part('9-99')).toEqual({ status: 206, text: '9' })
    expect((await part('10-11')).status).toBe(416)
    expect(JSON.parse((await store.ask('GET /data/')).text)).toEqual([name])
    const { text } = await store.ask('GET /data/', '', 'accept: application/vnd.x.restic.rest.v2')
    expect(JSON.parse(text)).toEqual([{ name, size: 10 }])
    expect(statSync(join(store.folder, 'data', name.slice(0, 2), name)).mode & 0o777).toBe(0o600)
  })

  it('deletes only locks, until the host allows more, and only for that time', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    const paths = ['data', 'index', 'keys', 'snapshots'].map((kind) => `/${kind}/${idOf('a')}`)
    const statuses = async (method: string, some: readonly string[]) =>
      (await Promise.all(some.map((path) => store.ask(`${method} ${path}`)))).map((a) => a.status)
    for (const path of [...paths, `/locks/${idOf('a')}`, '/config'])
      expect(await store.ask(`POST ${path}`, 'a')).toEqual(OK)
    expect(await statuses('DELETE', [...paths, '/config'])).toEqual([403, 403, 403, 403, 403])
    expect(await statuses('GET', [...paths, '/config'])).toEqual([200, 200, 200, 200, 200])
    expect(await store.ask(`DELETE /locks/${idOf('a')}`)).toEqual(OK)
    expect((await store.ask('GET /locks/')).text).toBe('[]')

    store.allowDeletion(1_000)
    store.advance(999)
    expect(await statuses('DELETE', paths.slice(0, 2))).toEqual([200, 200])
    store.advance(1)
    expect(await statuses('DELETE', paths.slice(2))).toEqual([403, 403])
    expect(await statuses('GET', paths)).toEqual([404, 404, 200, 200])
    expect(await store.usedBytes()).toBe(3 * FILE_UNIT_BYTES)
  })

  it('overwrites nothing, but accepts a repeated upload', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    const late = await beginUpload(store, '/config', Buffer.from('late'))
    for (let round = 0; round < 2; round++) {
      expect(await store.ask('POST /config', 'first')).toEqual(OK)
      expect(await store.add('data', 'pack')).toEqual(OK)
    }
    expect((await late.finish()).status).toBe(403)
    expect((await store.ask('POST /config', 'second')).status).toBe(403)
    expect((await store.ask(`POST /data/${idOf('pack')}`, 'other')).status).toBe(400)
    expect((await store.ask(`POST /data/${idOf('new')}`, 'other')).status).toBe(400)
    expect((await store.ask('GET /config')).text).toBe('first')
    expect((await store.ask(`GET /data/${idOf('pack')}`)).text).toBe('pack')
    expect([packsOf(store).length, unfinishedOf(store)]).toEqual([1, []])
    expect(await store.usedBytes()).toBe(2 * FILE_UNIT_BYTES)
  })

  it('takes a further key only while deletion is allowed', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    expect(await store.add('keys', 'first')).toEqual(OK)
    await store.ask('POST /config', 'config')
    expect((await store.add('keys', 'second')).status).toBe(403)
    store.allowDeletion(1)
    expect(await store.add('keys', 'second')).toEqual(OK)
  })

  it('refuses all paths and methods that restic does not use', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    store.allowDeletion(1)
    const id = idOf('')
    const paths = ['/', '/mycelium-store', '/data/../mycelium-store', '/data/%2e%2e/config']
    paths.push(`/unfinished/${id}`, `/data/${id}0`, `/data/e3/${id}`, `//data/${id}`, '/data/e3')
    for (const path of paths)
      for (const method of ['GET', 'POST', 'DELETE'])
        expect((await store.ask(`${method} ${path}`)).status, `${method} ${path}`).toBe(400)
    expect((await store.ask('DELETE /data/')).status).toBe(400)
    expect((await store.ask(`PUT /data/${id}`)).status).toBe(405)
  })
})

describe('the size limit', { timeout: 60_000 }, () => {
  it('holds for concurrent tiny files and after a restart, and leaves room to prune', async () => {
    const store = await ServedStore.start(TWENTY_UNITS)
    const answers = await Promise.all(
      Array.from({ length: 40 }, (_, n) => store.add('data', `${n}`)),
    )
    expect(answers.filter(({ status }) => status === 200)).toHaveLength(19)
    expect(packsOf(store)).toHaveLength(19)
    await store.restart()
    const full = { status: 507, text: 'it would exceed its limit of 1.3 MiB' }
    expect(await store.add('index', 'more')).toEqual(full)
    expect(await store.add('locks', 'lock')).toEqual(OK)
    store.allowDeletion(1)
    expect(await store.add('index', 'more')).toEqual(OK)
    expect(await store.add('index', 'still more')).toEqual(full)
  })

  it.for(['cut', 'stall'])('counts an upload in progress until its end: %s', async (end) => {
    const store = await ServedStore.start(TWENTY_UNITS)
    const content = randomBytes(19 * FILE_UNIT_BYTES)
    const { socket } = await beginUpload(store, `/data/${idOf(content)}`, content)
    expect((await store.add('data', 'tiny')).status).toBe(507)
    if (end === 'cut') socket.destroy()
    await vi.waitFor(() => {
      if (end === 'stall') store.advance(IDLE_MS)
      expect(unfinishedOf(store)).toEqual([])
    }, PATIENCE)
    await vi.waitFor(async () => expect(await store.add('data', content)).toEqual(OK), PATIENCE)
  })

  it('removes the uploads of a crash, and notices files that the host has removed', async () => {
    const store = await ServedStore.start(TWENTY_UNITS)
    writeFileSync(join(store.folder, 'unfinished/left'), 'a part')
    expect(await store.add('data', randomBytes(19 * FILE_UNIT_BYTES))).toEqual(OK)
    expect(unfinishedOf(store)).toEqual([])
    rmSync(packsOf(store)[0]!)
    store.advance(RECOUNT_MS)
    expect(await store.add('data', 'tiny')).toEqual(OK)
    expect(await store.usedBytes()).toBe(FILE_UNIT_BYTES)
  })

  it.skipIf(NO_MOUNT)(`leaves a part of the host's disk free${NO_MOUNT}`, async () => {
    const folder = newFolder()
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', folder])
    onTestFinished(() => void execFileSync('umount', ['--lazy', folder]))
    const store = await ServedStore.start(100 * MEBIBYTE, folder)
    const nearlyFull = { status: 507, text: "its host's disk is nearly full" }
    await store.files.checkRoom()
    expect(await store.add('data', randomBytes(3.875 * MEBIBYTE))).toEqual(nearlyFull)
    await expect(store.files.checkRoom()).rejects.toThrow(nearlyFull.text)

    const content = randomBytes(8_193)
    const upload = await beginUpload(store, `/data/${idOf(content)}`, content)
    expect(() => writeFileSync(join(folder, 'other'), Buffer.alloc(4 * MEBIBYTE))).toThrow('ENOSPC')
    expect(await upload.finish()).toEqual({
      status: 507,
      text: "its host's disk has no space left",
    })
    expect([packsOf(store), unfinishedOf(store), await store.usedBytes()]).toEqual([[], [], 0])
  })
})

describe('the bounds of requests', { timeout: 60_000 }, () => {
  it('refuse files that are too large or have no length, before their content', async () => {
    const store = await ServedStore.start(2 ** 40)
    const statusWith = async (header: string): Promise<number> => {
      const socket = store.connect()
      socket.write(`POST /data/${idOf('')} HTTP/1.1\r\nhost: a\r\n${header}\r\n\r\n`)
      return (await answerOf(socket)).status
    }
    expect(await statusWith(`content-length: ${FILE_BYTES_MAX + 1}`)).toBe(413)
    expect(await statusWith('transfer-encoding: chunked')).toBe(411)
    expect(await statusWith(`x: ${'y'.repeat(10_000)}`)).toBe(431)
    expect(await store.add('locks', randomBytes(SMALL_FILE_BYTES_MAX))).toEqual(OK)
    expect((await store.add('locks', randomBytes(SMALL_FILE_BYTES_MAX + 1))).status).toBe(413)
  })

  it('limit the locks', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    for (let at = 1; at < LOCKS_MAX; at++)
      writeFileSync(join(store.folder, 'locks', idOf(`${at}`)), `${at}`)
    expect(await store.add('locks', 'last')).toEqual(OK)
    expect(await store.add('locks', 'more')).toEqual({ status: 507, text: 'it has 256 locks' })
    await store.ask(`DELETE /locks/${idOf('1')}`)
    expect(await store.add('locks', 'more')).toEqual(OK)
  })

  it('limit the connections, and the requests that each has open', async () => {
    const store = await ServedStore.start(MEBIBYTE)
    const request = 'GET /usage HTTP/1.1\r\nhost: a\r\n\r\n'
    const sockets = []
    for (let count = 0; count < CONNECTIONS_MAX; count++) {
      const socket = store.connect()
      socket.write(request)
      expect((await answerOf(socket)).status).toBe(200)
      sockets.push(socket)
    }
    await expect(store.ask('GET /usage')).rejects.toThrow()
    sockets[0]!.resume().write(request.repeat(PIPELINED_MAX + 1))
    await once(sockets[0]!, 'close')
  })
})

describe('the directory of a store', () => {
  it('must be empty, or be that of the same owner', async () => {
    const [folder, other] = [join(newFolder(), 'new'), newFolder()]
    await createStoreFolder(folder, OWNER)
    await createStoreFolder(folder, OWNER)
    await expect(createStoreFolder(folder, 'b/c')).rejects.toThrow(`is the store of ${OWNER}`)
    writeFileSync(join(other, 'photo'), '')
    await expect(createStoreFolder(other, OWNER)).rejects.toThrow('is not empty')
  })

  it('is not mistaken for an empty store when its disk is gone', async () => {
    const store = await ServedStore.start(MEBIBYTE, join(newFolder(), 'store'))
    renameSync(store.folder, `${store.folder}-away`)
    for (const answer of [await store.ask('GET /config'), await store.add('data', 'pack')])
      expect(answer).toEqual({ status: 503, text: expect.stringContaining('may not be mounted') })
  })
})

describe('a tunnel', () => {
  it('connects only for its login, and says why it cannot', async () => {
    const connect = vi.fn(() => Promise.reject(new Error('the bridge is down')))
    await using tunnel = await openTunnel(connect)
    const post = async (password: string) => {
      const headers = { authorization: `Basic ${btoa(`${tunnel.login.user}:${password}`)}` }
      const body = randomBytes(MEBIBYTE)
      const response = await fetch(tunnel.restServer, { method: 'POST', headers, body })
      return [response.status, await response.text()]
    }
    expect(await post('guessed')).toEqual([401, 'the login is wrong'])
    expect(connect).not.toHaveBeenCalled()
    expect(await post(tunnel.login.password)).toEqual([503, 'the bridge is down'])
  })
})
