/**
 * Benchmarks a command of an incremental group with a large and with a small state. A group has
 * four hosts in this process, and its state is one object of accounts, of which a command changes
 * one. `BENCH_COMMANDS` is the number of commands in a sample.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { benchNumber } from '@mycelium/test-support/bench-settings'
import { freePorts } from '@mycelium/test-support/member-process'
import { median, spread } from '@mycelium/test-support/statistics'
import { STATE_SAVE_HEIGHTS } from '../src/constants.ts'
import { consensus } from '../src/index.ts'
import { createHost, createSite } from '../test/service/plain-host.ts'

const MEMBERS = 4
const SAMPLES = 5
/** Each sample includes one saving of the state, which is the only cost that grows with it. */
const COMMANDS = benchNumber('COMMANDS', STATE_SAVE_HEIGHTS)
const ACCOUNT = { owner: 'x'.repeat(56), balance: 1_000 }
const nameOf = (index: number): string => `account${String(index).padStart(6, '0')}`
const ACCOUNT_BYTES = JSON.stringify({ [nameOf(0)]: ACCOUNT }).length - 1

/** Starts a group, and returns a function that measures the mean time of a command. */
async function startGroup(
  stack: AsyncDisposableStack,
  stateBytes: number,
): Promise<() => Promise<number>> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-bench-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const names = Array.from({ length: stateBytes / ACCOUNT_BYTES }, (_, index) => nameOf(index))
  const initial = { accounts: Object.fromEntries(names.map((name) => [name, ACCOUNT])) }
  const ports = await freePorts(MEMBERS)
  const sites = await Promise.all(ports.map((port) => createSite(randomBytes(32), port)))
  const members = sites.map(({ address }) => address)
  const starting = sites.map(async (site) => {
    const service = consensus({
      directory: join(folder, site.id),
      members,
      initial,
      incremental: true,
      apply: ({ accounts }, name: string) => ++accounts[name]!.balance,
    })
    const host = await createHost(site, service)
    stack.defer(async () => host.stop())
    return host.services.service
  })
  const [first] = await Promise.all(starting)
  return async () => {
    const startedAt = performance.now()
    for (let count = 0; count < COMMANDS; count++) {
      await first!.submit(nameOf(Math.floor(Math.random() * names.length)))
    }
    return (performance.now() - startedAt) / COMMANDS
  }
}

export async function bench(): Promise<readonly object[]> {
  await using stack = new AsyncDisposableStack()
  const [large, small] = [await startGroup(stack, 4e6), await startGroup(stack, 1e5)]
  const [ours, peer]: [number[], number[]] = [[], []]
  await large()
  await small()
  while (ours.length < SAMPLES) {
    ours.push(await large())
    peer.push(await small())
  }
  const names = { name: 'a BFT command with a state of 4 MB', peerName: 'a state of 100 kB' }
  const results = { ours: median(ours), oursSpread: spread(ours), peer: median(peer) }
  return [{ ...names, unit: 'ms', samples: SAMPLES, ...results }]
}
