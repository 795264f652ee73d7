/** Tests commands against fake daemons that are silent or give scripted responses. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { text } from 'node:stream/consumers'
import { askCommand, EXIT_NOT_READY, EXIT_SIGNAL_BASE } from '@mycelium/component'
import type { CommandOptions, CommandResult } from '@mycelium/drills/testing'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { startAdminServer } from '@mycelium/component/host'
import { BUILT_IN } from '../src/composition.ts'
import { BUNDLE } from './bundle.ts'
import { must, mycelium, Place, withoutWaiting } from './commands-kit.ts'

let place: Place
let socket: string
let at: string[]
const started: AsyncDisposable[] = []

beforeEach(() => {
  place = new Place()
  socket = place.path('mycelium.sock')
  at = ['--data-dir', place.folder]
})

afterEach(async () => {
  for (const one of started.splice(0)) await one[Symbol.asyncDispose]()
  await place[Symbol.asyncDispose]()
})

/** Starts a fake daemon that handles every request with `listener`. */
async function daemon(listener: RequestListener): Promise<void> {
  const server = createServer(listener).listen(socket)
  await once(server, 'listening')
  started.push({
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    },
  })
}

describe('an unresponsive daemon', () => {
  const silent =
    /^(mycelium: )?the daemon does not answer on .*mycelium\.sock: no response in 1 s, /

  it('is reported with ERR_NODE_SILENT', async () => {
    await daemon(() => {})
    await expect(askCommand(socket, 'log.level', {}, { silenceMs: 20 })).rejects.toMatchObject({
      code: 'ERR_NODE_SILENT',
      message: expect.stringMatching(silent) as unknown,
    })
  })

  it('is also reported when it stalls in the middle of a response', async () => {
    await daemon((_, response) => {
      response.write('{')
    })
    await expect(askCommand(socket, 'log.level', {}, { silenceMs: 20 })).rejects.toMatchObject({
      code: 'ERR_NODE_SILENT',
    })
  })

  it('does not keep status --wait from timing out', async () => {
    await daemon(() => {})
    const { exitCode, stderr } = await mycelium('status', '--wait', '--timeout', '1', ...at)
    expect(stderr).toMatch(silent)
    expect(exitCode).toBe(EXIT_NOT_READY)
  })
})

it.for([
  ['many polls', 0],
  ['a first poll that outlasts the time limit', 60_000],
] as const)('status --wait prints one waiting message after %s', async ([, leapMs]) => {
  const now = performance.now.bind(performance)
  let aheadMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + (aheadMs += leapMs))
  onTestFinished(() => clock.mockRestore())
  const outcome = await mycelium('status', '--wait', '--timeout', '1', '-o', 'json', ...at)
  expect(outcome.exitCode).toBe(EXIT_NOT_READY)
  expect(outcome.stderr.split('\n')).toEqual([
    `no node listens on ${socket} yet; waiting`,
    `mycelium: no node runs here: nothing answers on ${socket}. ` +
      `To do: mycelium --data-dir ${place.folder} up`,
    '',
  ])
})

const canHideUnits = spawnSync('unshare', ['-rm', 'test', '-d', '/etc/systemd']).status === 0

it.for([
  ['active', /^mycelium: the node's service is starting\. To do: .* status --wait/],
  ['inactive', /^mycelium: no node runs here: /],
] as const)('a command without a node tells if its service is %s', ([state, said], { skip }) => {
  skip(!canHideUnits, 'needs a mount namespace and /etc/systemd')
  place.put('systemd/system/mycelium.service', `[Service]\nReadWritePaths=${place.folder}\n`)
  chmodSync(place.put('bin/systemctl', `#!/bin/sh\necho ActiveState=${state}\n`), 0o755)
  const script = 'mount --bind "$0/systemd" /etc/systemd && PATH="$0/bin" exec "$@"'
  const line = ['-rm', 'sh', '-c', script, place.folder, process.execPath, BUNDLE, 'ps', ...at]
  const { status, stderr } = spawnSync('unshare', line, { encoding: 'utf8' })
  expect(withoutWaiting(stderr)).toMatch(said)
  expect(status).toBe(EXIT_NOT_READY)
})

describe('a daemon that fails', () => {
  it('has its chain of causes shown with --verbose', async () => {
    const cause = new Error('the disk is full', { cause: new Error('ENOSPC') })
    const execute = () => Promise.reject(new Error('nothing was kept', { cause }))
    const deps = { composition: BUILT_IN, execute, checks: () => [], metrics: () => [] }
    started.push(await startAdminServer(deps, { socket, version: '0.0.0' }))
    const line = ['log', ...at]
    expect((await mycelium(...line)).stderr).toBe('mycelium: nothing was kept\n')
    expect((await mycelium('--verbose', ...line)).stderr).toMatch(
      /nothing was kept\n[^]*caused by: [^]*the disk is full\n[^]*caused by: [^]*ENOSPC\n/,
    )
  })

  it.each([
    ['without a word', '', 'the daemon refuses: HTTP status 431, Request Header Fields Too Large'],
    ['in other words', 'too much\nof it', 'the daemon refuses: HTTP status 431, too much'],
  ])('%s', async (_, body, message) => {
    await daemon((__, response) => {
      response.writeHead(431).end(body)
    })
    await expect(askCommand(socket, 'log.level', {})).rejects.toMatchObject({ message })
  })

  it('by disconnecting during a request: the outcome is reported as unknown', async () => {
    await daemon((request) => request.socket.destroy())
    await expect(askCommand(socket, 'log.level', {})).rejects.toMatchObject({
      code: 'ERR_NODE_NO_ANSWER',
      message: expect.stringMatching(
        / gave no answer \(socket hang up\), so the outcome /,
      ) as unknown,
    })
  })
})

it('status --wait prints nothing when SIGTERM ends it', async () => {
  const line = [BUNDLE, 'status', '--wait', ...at]
  const child = spawn(process.execPath, line, { stdio: ['ignore', 'pipe', 'pipe'] })
  const output = Promise.all([text(child.stdout), text(child.stderr)])
  let looks = 0
  await daemon((_, response) => {
    // After this response, the command waits for its next poll.
    response.on('close', () => {
      if (++looks === 2) child.kill('SIGTERM')
    })
    const error = { code: 'ERR_NODE_NOT_READY', message: 'the node is starting' }
    response.writeHead(503, { connection: 'close' }).end(JSON.stringify({ error }))
  })
  expect(await once(child, 'exit')).toEqual([EXIT_SIGNAL_BASE + 15, null])
  const [stdout, stderr] = await output
  expect([stdout, withoutWaiting(stderr)]).toEqual(['', ''])
})

it('kv get reads all pages of a prefix at one revision', async () => {
  const asked: CommandOptions<'kv.get'>[] = []
  const keys = ['k1', "k'2", 'k3', 'k4']
  const execute = (one: { readonly input: unknown }): Promise<CommandResult<'kv.get'>> => {
    const input = one.input as CommandOptions<'kv.get'>
    asked.push(input)
    const from = input.after === undefined ? 0 : keys.indexOf(input.after) + 1
    // Return fewer items than requested, as happens with large values.
    const items = keys.slice(from, from + Math.min(input.limit!, 1)).map((key) => ({
      key,
      value: Buffer.from('v').toString('base64'),
      createRevision: '1',
      modRevision: '1',
    }))
    return Promise.resolve({
      items,
      more: from + items.length < keys.length,
      revision: input.revision ?? `${90 + asked.length}`,
    })
  }
  started.push(
    await startAdminServer(
      { composition: BUILT_IN, execute, checks: () => [], metrics: () => [] },
      { socket, version: '0.0.0' },
    ),
  )
  const get = ['kv', 'get', '--prefix', 'k', ...at]
  expect(await must(...get)).toBe("k1 = v\nk'2 = v\nk3 = v\nk4 = v\n")
  expect(asked.map(({ after, revision, limit }) => [after, revision, limit])).toEqual([
    [undefined, undefined, 1_000],
    ['k1', '91', 999],
    ["k'2", '91', 998],
    ['k3', '91', 997],
  ])
  expect(await must(...get, '--limit', '1')).toBe('k1 = v\n... and more: --after k1\n')
  expect(await must(...get, '--limit', '1', '--after', 'k1')).toBe(
    "k'2 = v\n... and more: --after 'k'\\''2'\n",
  )
  expect(await must(...get, '--after', 'k3')).toBe('k4 = v\n')
  expect(JSON.parse(await must(...get, '--limit', '3', '-o', 'json'))).toMatchObject({
    items: keys.slice(0, 3).map((key) => ({ key })),
    more: true,
  })
})
