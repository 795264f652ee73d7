/** Tests the links between real daemons, and the benchmarks, tasks and services that use them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { createServer, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { EXIT_NOT_READY, EXIT_SIGNAL_BASE } from '@mycelium/component'
import type { CommandResult } from '@mycelium/drills/testing'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { NodeConfig } from '../../packages/node/src/config/config.ts'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { must, mycelium, Place, untilNamed } from '../../packages/node/test/commands-kit.ts'

const bin = fileURLToPath(new URL('../../packages/node/src/bin.ts', import.meta.url))

/** The timeout for one wait. Waits are short, but several times longer on a busy machine. */
const PATIENCE = { timeout: 60_000, interval: 100 }
const MS_MAX = 180_000

const place = new Place()
const at = (name: string): string[] => ['--data-dir', place.path(name)]
const servers: Server[] = []
const daemons = new Map<string, Daemon>()

/**
 * Starts a web service that responds with its name.
 * @returns its configuration entry
 */
async function serve(name: string): Promise<string> {
  const server = createServer((_, response) => response.end(name))
  servers.push(server)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return `web=127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Returns the configuration entry of a service at whose address nothing listens. */
async function nobody(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.77') // nothing else uses this address
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  return `dead=127.0.0.77:${port}`
}

/**
 * Configures a node with a service that is reachable only over WebSocket, because the other address
 * that it announces is wrong.
 */
async function behindFirewall(): Promise<Partial<NodeConfig>> {
  const host = '127.0.0.78' // nothing else uses this address, so a free port stays free
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  return {
    services: [await serve('second')],
    listen: [`/ip4/${host}/tcp/0`],
    announce: ['/ip4/127.0.0.79/tcp/1'],
    webSocketPort: port,
    webSocketAnnounce: [`ws://${host}:${port}`],
  }
}

async function idOf(name: string): Promise<string> {
  return (JSON.parse(await must('status', ...at(name), '-o', 'json')) as { node: string }).node
}

async function get(address: string): Promise<{ readonly status?: number; readonly body: string }> {
  const [host, port] = address.split(':')
  const asked = request({ host, port, path: '/', agent: false })
  asked.end()
  const [response] = (await once(asked, 'response')) as [Parameters<typeof text>[0]]
  const { statusCode: status } = response as unknown as { statusCode?: number }
  return { ...(status !== undefined && { status }), body: await text(response) }
}

async function endpointsOf(name: string): Promise<CommandResult<'endpoint.list'>['endpoints']> {
  const listed = JSON.parse(await must('endpoint', 'list', ...at(name), '-o', 'json')) as {
    readonly endpoints: CommandResult<'endpoint.list'>['endpoints']
  }
  return listed.endpoints
}

beforeAll(async () => {
  await must('init', '--name', 'garden', ...at('first'))
  daemons.set(
    'first',
    await place.start('first', { services: [await serve('first'), await nobody()] }),
  )
  await must('status', '--wait', ...at('first'))
  for (const name of ['second', 'third']) {
    const token = place.put('token', await must('token', 'create', ...at('first')))
    await must('join', '--token-file', token, ...at(name))
    // This machine does not have this address (RFC 5737), but links must still work.
    const tasks =
      name === 'third'
        ? { linksFrom: ['203.0.113.9'] }
        : { taskThreads: 1, taskCapabilities: ['sums@2'] }
    const own = name === 'second' ? await behindFirewall() : {}
    daemons.set(name, await place.start(name, { ...tasks, ...own, nodeName: name }))
    await must('status', '--wait', ...at(name))
  }
  await untilNamed(...daemons.values())
}, MS_MAX)

afterAll(async () => {
  await place[Symbol.asyncDispose]()
  for (const server of servers) server.close()
})

describe('links between nodes', { timeout: MS_MAX }, () => {
  it('bench net measures each link, all links together, and plain TCP', async () => {
    const peer = await idOf('third')
    const output = await must('bench', 'net', peer, '--seconds', '1', ...at('first'), '-o', 'json')
    const { rows } = JSON.parse(output) as CommandResult<'bench.net'>
    expect(rows.map(({ kind }) => kind)).toEqual(['tcp', 'all', 'link'])
    for (const { bytesPerSecond, rttMs } of rows) {
      expect(Math.min(bytesPerSecond, rttMs ?? 0)).toBeGreaterThan(0)
    }
    // The node offers the rates in this file to plans.
    const [file = ''] = globSync(place.path('first/**/rates.json'))
    const { bytesPerSecond = 0 } = rows.find(({ kind }) => kind === 'all') ?? {}
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual([[peer, bytesPerSecond]])
    expect(await must('links', ...at('first'))).toBe(
      'no channel is open: links are made on demand\n',
    )
  })

  it('invalid arguments of bench net and links are reported in one line', async () => {
    const self = await idOf('first')
    const stranger = `${self.slice(0, -1)}${self.endsWith('1') ? '2' : '1'}`
    const unknown = /12D3\w+ is not a known member: see mycelium --data-dir \S+ nodes$/
    const cases = [
      [['bench', 'net', 'somebody'], 2, /^mycelium: no node is named somebody: /],
      [['links', 'Some Body'], 2, /^mycelium: "Some Body" is not a node name or id$/],
      [['links', stranger], 2, unknown],
      [['bench', 'net', stranger], 2, unknown],
      [['bench', 'net', self, '--seconds', '11'], 2, /whole number from 1 to 10/],
    ] as const
    for (const [args, exitCode, line] of cases) {
      const outcome = await mycelium(...args, ...at('first'))
      expect(outcome, args.join(' ')).toMatchObject({ exitCode, stdout: '' })
      expect(outcome.stderr.trimEnd()).toMatch(line)
    }
  })
})

/** A module that sums its input bytes into a little-endian i32. See the tasks package. */
const SUM =
  'AGFzbQEAAAABDAJgAX8Bf2ACf38BfgMDAgABBQQBAQEQBxgDBm1lbW9yeQIABWFsbG9jAAADcnVuAAEKQgIFAEGACAs6' +
  'AQF/AkADQCABRQ0BIAIgAC0AAGohAiAAQQFqIQAgAUEBayEBDAALC0EIIAI2AgBBCK1CIIZBBK2ECw=='

/** A module that never returns. */
const ENDLESS =
  'AGFzbQEAAAABDAJgAX8Bf2ACf38BfgMDAgABBQQBAQEBBxgDBm1lbW9yeQIABWFsbG9jAAADcnVuAAEKEAIEAEEA' +
  'CwkAA0AMAAtCAAs='

describe('tasks', { timeout: MS_MAX }, () => {
  const sum = place.put('sum.wasm', Buffer.from(SUM, 'base64'))
  const input = place.put('input', Uint8Array.of(1, 2, 255))
  const run = ['task', 'run', sum, '--input', input, ...at('third')]

  it('run on a node that offers CPU time', async () => {
    await vi.waitUntil(async () => (await mycelium(...run)).exitCode === 0, PATIENCE)
    const printed = JSON.parse(await must(...run, '-o', 'json')) as {
      output: string
      worker: string
    }
    expect(Buffer.from(printed.output, 'base64').readInt32LE()).toBe(258)
    expect(printed.worker).toBe(await idOf('second'))
    await must(...run, '--requires', 'sums')
    const unable = await mycelium(...run, '--requires', 'sums@3,art', '--timeout', '1')
    expect(unable).toMatchObject({ exitCode: EXIT_NOT_READY, stdout: '' })
    expect(unable.stderr).toMatch(/^mycelium: no suitable worker .*\n$/)
    expect(unable.stderr).toMatch(/is connected, .*--requires with taskCapabilities/)
    const result = place.path('result')
    const line = await must(...run, '--result', result)
    expect(line).toBe(`4 bytes by second in ${result}\n`)
    expect(readFileSync(result).readInt32LE()).toBe(258)
  })

  it('are cancelled when the caller exits, which frees the worker', async () => {
    const endless = place.put('endless.wasm', Buffer.from(ENDLESS, 'base64'))
    const line = [bin, 'task', 'run', endless, '--timeout', '600', ...at('third')]
    const child = spawn(process.execPath, ['--conditions=@mycelium/source', ...line])
    const exited = once(child, 'exit')
    // Wait until the task occupies the only worker thread.
    const isBusy = async (): Promise<boolean> =>
      (await must('links', ...at('second'))).includes('tasks/1')
    await vi.waitUntil(isBusy, PATIENCE)
    child.kill('SIGINT')
    await exited
    expect(await mycelium(...run)).toMatchObject({ exitCode: 0 })
  })

  it('are refused in one line if they are invalid', async () => {
    const noise = place.put('noise.wasm', 'noise')
    const hex = Buffer.from(SUM, 'base64').toString('hex')
    // Raise the module's memory limit from 16 to 2,000 pages.
    const large = Buffer.from(hex.replace('050401010110', '0505010101d00f'), 'hex')
    const long = place.put('long', new Uint8Array(70_000))
    const cases = [
      [['task', 'run', place.put('large.wasm', large)], 2, /has 2000 pages of memory .* most 1024/],
      [['task', 'run', sum, '--input', long], 2, /has 70000 bytes of input, at most 64512 are/],
      [['task', 'run', noise], 2, /^mycelium: .*/],
      [['task', 'run', place.path('none.wasm')], 2, /none\.wasm/],
      [['task', 'run', '-', '--input', '-'], 2, /cannot both come from standard input$/],
      [[...run.slice(0, 5), '--timeout', '0'], 2, /whole number from 1 to 600/],
      [[...run.slice(0, 5), '--result', sum], 4, /sum\.wasm/],
    ] as const
    for (const [args, exitCode, line] of cases) {
      const outcome = await mycelium(...args, ...at('third'))
      expect(outcome, args.join(' ')).toMatchObject({ exitCode, stdout: '' })
      expect(outcome.stderr.trimEnd()).toMatch(line)
      expect(outcome.stderr.trimEnd()).not.toContain('\n')
    }
  })
})

describe('endpoints', { timeout: MS_MAX }, () => {
  it('one address serves all instances, shows their links, and survives losing one', async () => {
    const opened = await must(
      'endpoint',
      'open',
      'web',
      '--http',
      '--listen',
      '127.0.0.1:0',
      ...at('third'),
    )
    expect(opened).toMatch(/^endpoint 1: web at 127\.0\.0\.1:\d+, \d instances?\n$/)
    await vi.waitUntil(
      async () => (await endpointsOf('third'))[0]?.instances.length === 2,
      PATIENCE,
    )
    const [endpoint] = await endpointsOf('third')
    const { address = '' } = endpoint ?? {}
    const bodies = new Set<string>()
    for (let round = 0; round < 4; round++) bodies.add((await get(address)).body)
    expect([...bodies].sort()).toEqual(['first', 'second'])
    const shown = await must('links', ...at('third'))
    expect(shown.match(/ endpoint\/web /g)).toHaveLength(2)
    expect(shown.match(/ ws:\/\/127\.0\.0\.78:\d+ /g)).toHaveLength(1)
    await daemons.get('second')?.[Symbol.asyncDispose]()
    for (let round = 0; round < 4; round++) {
      expect(await get(address)).toEqual({ status: 200, body: 'first' })
    }
    await vi.waitUntil(async () => {
      const listed = await must('endpoint', ...at('third'))
      return listed.includes('1 of 2 healthy')
    }, PATIENCE)
    expect(await must('endpoint', 'close', '1', ...at('third'))).toBe('endpoint 1 is closed\n')
    await expect(get(address)).rejects.toThrow(/ECONNREFUSED/)
  })

  it('an endpoint is closed again if its address cannot be printed', async () => {
    const open = ['endpoint', 'open', 'web', '--listen', '127.0.0.1:0', '-o', 'json']
    const before = await endpointsOf('first')
    const line = ['--conditions=@mycelium/source', bin, ...open, ...at('first')]
    const child = spawn(process.execPath, line, { stdio: ['ignore', 'pipe', 'pipe'] })
    child.stdout.destroy()
    expect(await once(child, 'exit')).toEqual([EXIT_SIGNAL_BASE + 13, null])
    expect(await endpointsOf('first')).toEqual(before)
  })

  it('two endpoints for one service have separate links, each shown once', async () => {
    const open = ['endpoint', 'open', 'web', '--http', '--strategy', 'latency', '--listen']
    const ids: string[] = []
    for (const _ of [1, 2]) {
      const text = await must(...open, '127.0.0.1:0', ...at('first'), '-o', 'json')
      const { id, address } = JSON.parse(text) as CommandResult<'endpoint.open'>
      ids.push(id)
      await get(address)
    }
    const shown = JSON.parse(await must('links', ...at('first'), '-o', 'json')) as {
      readonly links: CommandResult<'links.list'>['links']
    }
    const self = await idOf('first')
    const own = shown.links.filter(({ node, purpose }) => node === self && purpose.endsWith('/web'))
    expect(own).toHaveLength(2)
    expect(new Set(own.map(({ channel }) => channel)).size).toBe(2)
    for (const id of ids) await must('endpoint', 'close', id, ...at('first'))
  })

  it('a local service is reachable through a Unix socket', async () => {
    const listen = `unix:${place.path('web.sock')}`
    await must('endpoint', 'open', 'web', '--listen', listen, ...at('first'))
    const asked = request({ socketPath: place.path('web.sock'), path: '/', agent: false })
    asked.end()
    const [response] = (await once(asked, 'response')) as [Parameters<typeof text>[0]]
    expect(await text(response)).toBe('first')
  })

  it('an instance that refuses connections is reported as unhealthy', async () => {
    const immediate = ['--http', '--policy', 'immediate', '--listen', '127.0.0.1:0']
    await must('endpoint', 'open', 'dead', ...immediate, ...at('first'))
    const find = async () =>
      (await endpointsOf('first')).find(({ service }) => service === 'dead') ?? expect.fail()
    const { address } = await find()
    await expect(get(address)).resolves.toMatchObject({ status: 502 })
    expect((await find()).instances).toMatchObject([{ isHealthy: false }])
    expect(await must('endpoint', ...at('first'))).toMatch(
      / 0 of 1 healthy\s[^]*dead at [\w-]+ is not healthy: its service accepts no connections\n/,
    )
  })

  it('errors of open and close are reported in one line', async () => {
    const open = ['endpoint', 'open', 'web', '--listen']
    const taken = (servers[0]?.address() as AddressInfo).port
    const cases = [
      [['endpoint', 'open', 'Web', '--listen', '127.0.0.1:0'], 2, /"Web" is not a service name$/],
      [[...open, 'somewhere'], 2, /--listen somewhere: must be HOST:PORT or unix:\/PATH$/],
      [[...open, '192.0.2.1:80'], 3, /cannot listen on 192\.0\.2\.1:80/],
      [[...open, `127.0.0.1:${taken}`], 4, /listen on 127.0.0.1:\d+: address already in use$/],
      [[...open, 'unix:/nowhere/x'], 3, /on \/nowhere\/x: no such file or directory$/],
      [['endpoint', 'open', 'web'], 2, /required option '--listen <address>'/],
      [['endpoint', 'close', '99'], 2, /there is no endpoint 99 here$/],
    ] as const
    for (const [args, exitCode, line] of cases) {
      const outcome = await mycelium(...args, ...at('first'))
      expect(outcome, args.join(' ')).toMatchObject({ exitCode, stdout: '' })
      expect(outcome.stderr.trimEnd()).toMatch(line)
    }
    expect(
      await must('endpoint', 'open', 'nothing', '--listen', '127.0.0.1:0', ...at('first')),
    ).toMatch(/0 instances\nno node offers nothing yet: set services in its configuration\n$/)
  })
})

// This test comes last, because the node is no longer a member afterwards.
it('links to a revoked node are closed', { timeout: MS_MAX }, async () => {
  const peer = await idOf('third')
  const listen = ['--http', '--listen', '127.0.0.1:0']
  await must('endpoint', 'open', 'web', ...listen, ...at('third'))
  const linked = async (): Promise<boolean> => {
    const text = await must('links', ...at('first'), '-o', 'json')
    const { links } = JSON.parse(text) as CommandResult<'links.list'>
    return links.some(({ node }) => node === peer)
  }
  const [endpoint] = await endpointsOf('third')
  expect(await get(endpoint?.address ?? '')).toEqual({ status: 200, body: 'first' })
  expect(await linked()).toBe(true)
  await must('revoke', peer, ...at('first'))
  await vi.waitUntil(async () => !(await linked()), PATIENCE)
})
