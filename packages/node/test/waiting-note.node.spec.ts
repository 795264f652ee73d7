/** Tests the note that a slow command prints about what it is waiting for. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { describe, it } from 'vitest'
import { run } from '../src/cli.ts'
import { Place } from './commands-kit.ts'

const NOT_READY = '[+] membership: member\n[-] primary: no leader: 2 of 3 needed\nnot ready\n'
const STARTING = JSON.stringify({ error: { code: 'ERR_NODE_NOT_READY', message: 'starting' } })
const IN_DISCOVERY = '[-] bootstrap: discovery: start all nodes with --mdns\nnot ready\n'
const MEMBERS = ['connected', 'away', 'away'].map((state, at) => {
  return { node: `id${at}`, name: `nuc-${at}`, state, isAuthority: true }
})
const REFUSED = JSON.stringify({ error: { code: 'ERR_NODE_USAGE', message: 'no' } })

/**
 * Returns the first line that a command writes to standard error while a daemon keeps it waiting.
 *
 * @param checks - the daemon's readiness report; without one, that request hangs too
 */
async function firstNote(args: readonly string[], checks?: string): Promise<string> {
  await using place = new Place()
  const note = Promise.withResolvers<string>()
  let isSaid = false
  const server = createServer(({ url = '' }, response) => {
    if (url.startsWith('/readyz')) return checks && response.end(checks)
    if (url.endsWith('/status') && checks === IN_DISCOVERY)
      return response.end(JSON.stringify({ members: MEMBERS }))
    if (url.endsWith('/status') && !isSaid) return response.writeHead(503).end(STARTING)
    return void note.promise.then(() => response.writeHead(400).end(REFUSED))
  }).listen(place.path('mycelium.sock'))
  await once(server, 'listening')
  const write = (line: string): void => {
    isSaid = true
    note.resolve(line)
  }
  await run([...args, '--data-dir', place.folder], { stdout: { write }, stderr: { write } })
  server.closeAllConnections()
  server.close()
  return (await note.promise).replace(place.folder, '')
}

describe.concurrent('a command that has printed nothing for two seconds', () => {
  it.for([
    [
      'names what it waits for, and why the node is not ready',
      ['kv', 'put', 'a', 'b'],
      NOT_READY,
      'a majority of the voters; the node is not ready: primary: no leader: 2 of 3 needed',
    ],
    [
      'names its request otherwise',
      ['token', 'create'],
      'ok\n',
      'the node to finish "token create"',
    ],
    [
      'names the missing machines instead of the phase of the startup',
      ['overview'],
      IN_DISCOVERY,
      'nuc-1 and nuc-2, which this node cannot reach',
    ],
    ['says so while it polls', ['status', '--wait'], 'ok\n', 'the status of the node'],
    [
      'names a node that hangs',
      ['nodes'],
      undefined,
      'the node, which does not answer on /mycelium.sock',
    ],
  ] as const)('%s', async ([, args, checks, what], { expect }) => {
    expect(await firstNote(args, checks)).toBe(`waiting for ${what}\n`)
  })
})
