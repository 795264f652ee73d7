/** Tests the setting `rotateIsolationKey` in daemons. Each test continues from the previous one. */
import { globSync, mkdirSync } from 'node:fs'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { Garden } from '../support/decisions-kit.ts'

vi.setConfig({ testTimeout: 400_000, hookTimeout: 400_000 })
const DAY_MS = 86_400_000

const garden = new Garden()
const daemons = new Map<string, Daemon>()
/** Each node keeps its first port, at which the others look for it. */
const addresses = new Map<string, string[]>()

async function start(...names: string[]): Promise<void> {
  for (const name of names) {
    const listen = addresses.get(name) ?? ['/ip4/127.0.0.1/tcp/0']
    const settings = { nodeName: name, listen, vms: false, rotateIsolationKey: true }
    const daemon = await garden.start(name, settings)
    daemons.set(name, daemon)
    addresses.set(
      name,
      daemon.status.listening.map((one) => one.replace(/\/p2p\/.*/, '')),
    )
  }
}

/** Stops all daemons, and lets the days pass. TLS reads the date too. */
async function switchOffFor(days: number): Promise<void> {
  for (const daemon of daemons.values()) await daemon[Symbol.asyncDispose]()
  daemons.clear()
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + days * DAY_MS, shouldAdvanceTime: true })
}

async function rotationsOn(name: string): Promise<number> {
  const log = await garden.do(name, 'audit show --last 1000')
  return log.match(/fact:isolation-rotated/g)?.length ?? 0
}

async function untilRotated(names: string[], count: number): Promise<void> {
  const counts = () => Promise.all(names.map(rotationsOn))
  await expect.poll(counts, { timeout: 180_000, interval: 500 }).toEqual(names.map(() => count))
}

beforeAll(async () => {
  await garden.enter('ann')
  await start('ann')
  await garden.meet(['ann'])
  for (const name of ['bob', 'cat']) await garden.enter(name, 'ann')
  await start('bob', 'cat')
  await garden.shows(['ann'], 'members', /(?:\b(?:leader|voter) [^]*){3}/)
})

afterAll(async () => {
  await garden[Symbol.asyncDispose]()
  vi.useRealTimers()
})

it('without a witness, a rotation that is due waits for a node that is off', async () => {
  await switchOffFor(92)
  await start('ann', 'bob')
  await garden.shows(['ann'], 'status', /isolation key is overdue.*cat would miss the new key/)
  expect(await rotationsOn('ann')).toBe(0)
  await start('cat')
  await untilRotated(['ann', 'bob', 'cat'], 1)
})

it('with a witness, it reaches a node that was off for longer than the overlap', async () => {
  mkdirSync(garden.path('nas'))
  await garden.do('ann', `witness add ${garden.path('nas')}`)
  const files = (pattern: string) => () => globSync(garden.path(`nas/*/${pattern}`)).length
  await expect.poll(files('nodes/*.json'), { timeout: 180_000 }).toBe(3)
  await switchOffFor(91)
  await start('ann', 'bob')
  await untilRotated(['ann', 'bob'], 2)
  await switchOffFor(2)
  await start('ann', 'bob', 'cat')
  await garden.meet(['ann', 'bob', 'cat'])
  await untilRotated(['ann', 'bob', 'cat'], 2)
})
