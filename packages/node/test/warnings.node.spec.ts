import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { EXIT_FAILED, EXIT_NOT_READY } from '@mycelium/component'
import { createFabric, createSystemClock, createSystemRandom } from '@mycelium/fabric'
import type { NodeId } from '@mycelium/interface'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { BUNDLE } from './bundle.ts'
import type { Daemon } from '../src/daemon/daemon.ts'
import { discover } from '../src/daemon/discover.ts'
import { must, mycelium, Place } from './commands-kit.ts'

const PATIENCE = { timeout: 90_000, interval: 100 }

let place: Place
let first: Daemon
const at = (name: string): string[] => ['--data-dir', place.path(name)]

beforeEach(async () => {
  place = new Place()
  await must('init', '--name', 'garden', ...at('first'))
  first = await place.start('first')
})

afterEach(() => place[Symbol.asyncDispose]())

async function joining(name: string): Promise<string[]> {
  const token = await must('token', 'create', ...at('first'))
  return ['join', '--token-file', place.put('token', token), ...at(name)]
}

/** Runs the command in a process whose wall clock is shifted, for TLS too. */
function runAhead(minutes: number, args: readonly string[]) {
  const shift = `const { now } = Date; Date.now = () => now() + ${minutes * 60_000}`
  const flags = [`--import=data:text/javascript,${shift}`]
  const child = spawn(process.execPath, [...flags, BUNDLE, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const ended = Promise.all([text(child.stderr), once(child, 'exit')])
  return {
    ended,
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill()
      await ended
    },
  }
}

async function untilStatus(name: string, pattern: RegExp): Promise<void> {
  await vi.waitFor(async () => {
    expect((await mycelium('status', ...at(name))).stdout).toMatch(pattern)
  }, PATIENCE)
}

it.each([
  [-10, EXIT_NOT_READY, 'could not join: the clock of this machine is 10 minutes behind'],
  [-120, EXIT_NOT_READY, 'could not join: the clock of this machine is 2 hours behind'],
  [120, EXIT_FAILED, 'only seems to have expired; the clock of this machine is 2 hours ahead of'],
])('join reports a clock that is off by %d minutes', async (minutes, code, words) => {
  const join = await joining('second')
  await using command = runAhead(minutes, join)
  const [said, [exitCode]] = await command.ended
  expect(said).toContain(`${words} that of ${first.status.node}`)
  expect(exitCode).toBe(code)
  await must(...join) // the same token works with a correct clock
})

it.skipIf(ONLY_LONG)(
  `status on both members reports a clock skew that keeps them from connecting${ONLY_LONG}`,
  async () => {
    await must(...(await joining('second')))
    const up = ['up', '--listen', '/ip4/127.0.0.1/tcp/0', ...at('second')]
    await using _second = runAhead(-120, up)
    await untilStatus(
      'second',
      /^status +clock: the clock of this machine is 2 hours behind.*\n +->/m,
    )
    const { stdout } = await mycelium('status', '-o', 'json', ...at('second'))
    await first[Symbol.asyncDispose]()
    await place.start('first', { peers: (JSON.parse(stdout) as Daemon['status']).listening })
    await untilStatus('first', /not connected, its clock is 2 hours behind this one$/m)
  },
)

it('status warns of a member whose clock is seconds ahead, and stays ready', async () => {
  await must(...(await joining('second')))
  const up = ['up', '--listen', '/ip4/127.0.0.1/tcp/0', ...at('second')]
  await using _second = runAhead(0.05, up)
  await untilStatus('first', /^status +ready.*\nwarning +the clock .* seconds behind .* takeover/m)
})

it('all three nodes report a cloned identity, and the original keeps working', async () => {
  await must(...(await joining('original')))
  execFileSync('cp', ['-a', place.path('original'), place.path('copy')])
  await place.start('original')
  await must('status', '--wait', ...at('original'))
  await place.start('copy')
  const another = String.raw`another machine \(127.0.0.1\) has the identity of this node`
  await untilStatus('copy', new RegExp(`^status +identity: ${another}.*\n +-> on the clone`, 'm'))
  await untilStatus('original', new RegExp(`^status +ready.*\nwarning +${another}`, 'm'))
  await untilStatus('first', /^warning +two machines have the identity of/m)
  await must('kv', 'put', 'goes', 'on', ...at('original'))
})

it('a node that reaches no peer suggests --mdns and --peer', async () => {
  const deps = { clock: createSystemClock(), random: createSystemRandom() }
  const peers = [{ peer: first.status.node as NodeId, addresses: [] }]
  const privateKey = await generateKeyPair('Ed25519')
  await using fabric = createFabric(deps, { privateKey, peers, listen: [] })
  await fabric.start()
  await expect(discover(fabric, AbortSignal.timeout(0))).rejects.toThrow(/--mdns.*--peer/)
})
