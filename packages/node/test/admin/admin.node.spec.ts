import { linkSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AlreadyRunningError, ask, askCommand, NotReadyError } from '@mycelium/component'
import {
  type AdminDeps,
  BODY_BYTES_MAX,
  type NodeCommand,
  startAdminServer,
} from '@mycelium/component/host'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BUILT_IN } from '../../src/composition.ts'

let folder: string
let socket: string
let given: NodeCommand[]
let isWell: boolean
const started: AsyncDisposable[] = []

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'admin-'))
  socket = join(folder, 'run/mycelium.sock')
  given = []
  isWell = true
})

afterEach(async () => {
  for (const one of started.splice(0)) await one[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

async function start(deps: Partial<AdminDeps> = {}, metricsPort?: number) {
  const server = await startAdminServer(
    {
      execute: async (one) => {
        given.push(one)
        if (one.name === 'leave') throw new NotReadyError('no authority can be reached')
        if (one.name === 'token.revoke') throw new AlreadyRunningError(socket)
        if (one.name === 'nodes') throw new Error('it broke')
        return { level: 'info' }
      },
      composition: BUILT_IN,
      checks: () => [
        { name: 'identity', ok: true, message: 'member of garden' },
        { name: 'fabric', ok: isWell, message: isWell ? 'listening' : 'starting' },
      ],
      metrics: () => [{ name: 'm', type: 'gauge', help: 'h', values: [{ value: 1 }] }],
      ...deps,
    },
    { socket, version: '1.2.3', ...(metricsPort !== undefined && { metricsPort }) },
  )
  started.push(server)
  return server
}

describe('admin interface', () => {
  it('returns the backup of a large state', async () => {
    const backup = 'x'.repeat(90 * 2 ** 20)
    await start({ execute: () => Promise.resolve({ backup, revision: '1' }) })
    const answer = (await askCommand(socket, 'kv.backup', {})) as { backup: string }
    expect(answer.backup.length).toBe(backup.length)
  })

  it('executes commands with defaults filled in', async () => {
    await start()
    expect(await askCommand(socket, 'log.level', {})).toEqual({ level: 'info' })
    await askCommand(socket, 'token.create', { ttlSeconds: 60 })
    expect(given).toEqual([
      { name: 'log.level', input: {} },
      {
        name: 'token.create',
        input: { ttlSeconds: 60, nodeType: 'sclerotium-dedicated', roles: [], addresses: [] },
      },
    ])
  })

  it.each([
    ['leave', {}, 'ERR_NODE_NOT_READY', 'no authority can be reached'],
    ['nodes', {}, 'ERR_NODE_FAILED', 'it broke'],
    ['log.level', { level: 'loud' }, 'ERR_NODE_USAGE', /^log\.level: level: /],
    ['audit.show', { last: 0 }, 'ERR_NODE_USAGE', /^audit\.show: last: /],
  ] as const)('reports why %s failed', async (name, input, code, message) => {
    await start()
    await expect(askCommand(socket, name, input as never)).rejects.toMatchObject({
      code,
      message: expect.stringMatching(message) as string,
    })
  })

  it('maps each kind of failure to an HTTP status', async () => {
    await start()
    const statusOf = async (path: string, body: string): Promise<number> => {
      const what = { method: 'POST', path: `/v1/commands/${path}`, body } as const
      return (await ask(socket, what)).status
    }
    const tokenId = '0'.repeat(32)
    expect(await statusOf('log.level', '{}')).toBe(200)
    expect(await statusOf('log.level', '')).toBe(200)
    expect(await statusOf('log.level', '{')).toBe(400)
    expect(await statusOf('log.level', '{"level":7}')).toBe(400)
    expect(await statusOf('frobnicate', '{}')).toBe(404)
    expect(await statusOf('__proto__', '{}')).toBe(404)
    expect(await statusOf('token.revoke', JSON.stringify({ tokenId }))).toBe(409)
    expect(await statusOf('leave', '{}')).toBe(503)
    expect(await statusOf('nodes', '{}')).toBe(500)
    expect((await ask(socket, { method: 'GET', path: '/v1/commands/status' })).status).toBe(405)
  })

  it('limits the size of a request body', async () => {
    await start()
    const body = JSON.stringify({ level: 'x'.repeat(BODY_BYTES_MAX) })
    const what = { method: 'POST', path: '/v1/commands/log.level', body } as const
    const { status, text } = await ask(socket, what)
    expect({ status, text }).toEqual({
      status: 400,
      text: expect.stringContaining(`at most ${BODY_BYTES_MAX} bytes`) as string,
    })
    expect(given).toEqual([])
  })

  it('serves /livez, /readyz and the OpenAPI document', async () => {
    await start()
    const get = (path: string) => ask(socket, { method: 'GET', path })
    expect(await get('/livez')).toEqual({ status: 200, text: 'ok\n' })
    expect(await get('/readyz')).toEqual({ status: 200, text: 'ok\n' })
    isWell = false
    expect(await get('/readyz?verbose')).toEqual({
      status: 503,
      text: '[+] identity: member of garden\n[-] fabric: starting\nnot ready\n',
    })
    expect((await get('/livez')).status).toBe(200)
    expect(JSON.parse((await get('/openapi.json')).text)).toMatchObject({ openapi: '3.1.0' })
    expect((await get('/nothing')).status).toBe(404)
  })

  it('serves metrics on loopback, but no commands there', async () => {
    const { metricsPort } = await start({}, 0)
    const get = async (path: string, method = 'GET') =>
      await new Promise<{ status: number | undefined; type: string | undefined }>((resolve) => {
        request({ host: '127.0.0.1', port: metricsPort, path, method }, (response) => {
          response.resume()
          const type = response.headers['content-type']
          response.on('end', () => {
            resolve({ status: response.statusCode, type })
          })
        }).end()
      })
    expect(await get('/metrics')).toEqual({
      status: 200,
      type: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
    })
    expect((await get('/livez')).status).toBe(200)
    expect((await get('/openapi.json')).status).toBe(404)
    expect((await get('/v1/commands/log.level', 'POST')).status).toBe(405)
    expect(given).toEqual([])
  })

  it('restricts its socket to owner and group', async () => {
    await start()
    expect(statSync(socket).mode & 0o777).toBe(0o660)
  })

  it('replaces a stale socket, but not that of a running daemon', async () => {
    await start()
    await expect(start()).rejects.toMatchObject({ code: 'ERR_NODE_ALREADY_RUNNING' })
    expect((await ask(socket, { method: 'GET', path: '/livez' })).status).toBe(200)
    linkSync(socket, `${socket}.kept`)
    for (const one of started.splice(0)) await one[Symbol.asyncDispose]()
    renameSync(`${socket}.kept`, socket) // a stale socket, as after SIGKILL
    await start()
    expect((await ask(socket, { method: 'GET', path: '/livez' })).status).toBe(200)
  })

  it('reports that no daemon is listening', async () => {
    await expect(askCommand(socket, 'status', {})).rejects.toMatchObject({
      code: 'ERR_NODE_NOT_RUNNING',
      message: `no node runs here: nothing answers on ${socket}. To do: mycelium up`,
    })
  })
})
