/** Tests the commands that ask before a loss. A server stands in for the daemon. */
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { pathsOf } from '@mycelium/component/cli'
import { Command } from 'commander'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { addEdge } from '../../src/component/edge/cli.ts'
import { addLan } from '../../src/component/lan/cli.ts'

const edge = { address: '203.0.113.7', forwards: [], isRelaying: true, relayed: ['attic'] }
const RESULTS: Readonly<Record<string, object>> = {
  'edge.show': { edge },
  'house.list': { vms: [], vpnAddress: '192.168.1.249' },
  'house.range': { range: 'own', isHere: true, earlierNode: 'attic' },
}

/** Runs a command line at a terminal, at which the user types `keys`. */
async function run(line: string, keys: string) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'losses-'))
  const dataDir = folder.path
  const [socket, called, notes] = [pathsOf({ dataDir }).socket, [] as string[], [] as string[]]
  await using daemon = createServer(({ url = '' }, response) => {
    called.push(basename(url))
    response.end(JSON.stringify(RESULTS[basename(url)] ?? {}))
  }).listen(socket)
  await once(daemon, 'listening')
  const input = Object.assign(Readable.from([keys]), { isTTY: true })
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
  onTestFinished(() => stdin.mockRestore())
  const { signal } = new AbortController()
  const context = { isLive: true, signal, note: (one: string) => notes.push(one), result: () => {} }
  const program = new Command()
  let exitCode: unknown
  const act =
    (action: (options: object, context: object) => Promise<unknown>) =>
    async (...given: object[]) => {
      exitCode = await action(given.at(-2)!, context)
    }
  for (const add of [addEdge, addLan]) add(program, act as never)
  await program.parseAsync([...line.split(' '), '--data-dir', dataDir], { from: 'user' })
  return { exitCode, called, said: notes.join('\n') }
}

describe.for([
  ['edge remove', 'edge.remove', /^warning: .*attic only through the edge.*lose the majority/],
  ['lan range own', 'house.range', /^warning: the VPN loses its address 192.168.1.249/],
] as const)('%s', ([line, change, warning]) => {
  it.for([
    ['Enter', '', '\n', 4],
    ['a yes', '', 'y\n', 0],
    ['--yes', ' --yes', '', 0],
  ] as const)('names the loss, and obeys %s', async ([, option, keys, expected]) => {
    const { exitCode, called, said } = await run(line + option, keys)
    expect(said).toMatch(warning)
    expect([exitCode, called.includes(change)]).toEqual([expected, expected === 0])
  })
})

it('lan range own warns of a node that would drop the choice', async () => {
  expect((await run('lan range own', 'y\n')).said).toContain('attic runs an earlier release')
})
