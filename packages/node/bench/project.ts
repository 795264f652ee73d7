/**
 * Measures a Compose project on two machines in namespaces: a download and an upload at its virtual
 * IP, with a standby and without one in alternating blocks, and the time from `start` until its
 * guest boots.
 */
import { execFile } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { type DrillLan, SHOP } from '@mycelium/drills/testing'
import { figure, onLan } from './lan/kit.ts'

const BLOCKS = 5
/** The transfers of each block and direction. A health check slows down one of them. */
const TRANSFERS = 3
const POLL_MS = 100
const WAIT_MS_MAX = 60_000
const DIRECTIONS = ['download', 'upload'] as const
const LOAD = fileURLToPath(new URL('lan/transfer-load.ts', import.meta.url))

type Rates = Record<(typeof DIRECTIONS)[number], number[]>

async function setStandbys({ nodes: [node], formation }: DrillLan, count: number): Promise<void> {
  await node.command('vm.protect', { name: SHOP, backups: count })
  const missing = async (): Promise<string | undefined> => {
    const { vm } = await node.command('vm.show', { name: SHOP })
    return vm.protectedBy.length === count ? undefined : vm.message
  }
  await formation.wait(missing, `${count} standbys`, WAIT_MS_MAX)
}

async function measureTransfers(lan: DrillLan): Promise<object[]> {
  const { address } = await lan.waitProtected(SHOP)
  const [program, ...words] = [...lan.laptop.prefix, process.execPath, LOAD, address]
  const transfer = async (direction: string): Promise<number> =>
    Number((await promisify(execFile)(program, [...words, direction])).stdout)
  const ours: Rates = { download: [], upload: [] }
  const peer: Rates = { download: [], upload: [] }
  for (let block = 0; block < BLOCKS; block++) {
    for (const [standbys, rates] of [peer, ours].entries()) {
      await setStandbys(lan, standbys)
      for (const direction of DIRECTIONS) {
        await transfer(direction) // The first one runs code that is not compiled yet.
        for (let count = 0; count < TRANSFERS; count++)
          rates[direction].push(await transfer(direction))
      }
    }
  }
  return DIRECTIONS.map((name) => figure(name, 'MiB/s', ours[name], 'unprotected', peer[name]))
}

async function measureStart({ nodes }: DrillLan): Promise<object> {
  const [node] = nodes
  await node.type(['stop', SHOP])
  const startedAt = performance.now()
  const seconds = (): number => (performance.now() - startedAt) / 1_000
  const untilBooting = async (): Promise<number> => {
    for (; ; await delay(POLL_MS)) {
      const shown = await Promise.all(nodes.map((one) => one.command('vm.show', { name: SHOP })))
      if (shown.some(({ here }) => here?.role === 'active' && here.tier)) return seconds()
    }
  }
  const [boots, serves] = await Promise.all([
    untilBooting(),
    node.type(['start', SHOP]).then(seconds),
  ])
  return figure('start, until the guest boots', 's', [boots], 'until its services run', [serves])
}

export async function bench(): Promise<readonly object[]> {
  return await onLan(async (lan) => {
    await lan.deployShop(lan.nodes[0], 1)
    return [...(await measureTransfers(lan)), await measureStart(lan)]
  })
}
