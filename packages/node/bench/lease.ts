/**
 * Measures how short a lease may be, by counting false alarms: leases that a live holder loses.
 * Three daemons grant them. First the machine's CPUs are heavily overloaded. Then the leader is
 * paused repeatedly, as if its machine had lost power.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { FencingLease, FencingLeases } from '@mycelium/interface'
import type { Contender } from './primary/contender.ts'
import { startClientNode } from './primary/mycelium-client.ts'
import { createMyceliumContender } from './primary/mycelium.ts'

const TTLS_MS = [500, 1_000, 1_500, 2_000, 2_500, 3_500] as const
/** The number of leases per TTL. They are staggered, so that they renew at different times. */
const LEASES = 5
const STAGGER_MS = 230
const ROUNDS = 10
const BUSY_MS = 5_000
/** The length of a pause, which exceeds the longest TTL. */
const SILENT_MS = 4_000
const PROGRAMS_PER_CORE = 8

async function beBusy(): Promise<void> {
  const program = `for (const end = Date.now() + ${BUSY_MS}; Date.now() < end; );`
  const run = (): Promise<unknown> =>
    new Promise((resolve) => spawn(process.execPath, ['-e', program]).once('exit', resolve))
  await Promise.all(Array.from({ length: PROGRAMS_PER_CORE * availableParallelism() }, run))
}

async function silenceLeader(daemons: Contender): Promise<void> {
  const { pid } = await daemons.leader()
  process.kill(pid, 'SIGSTOP')
  await delay(SILENT_MS)
  process.kill(pid, 'SIGCONT')
}

/** @returns the TTL of each lease that was lost while `happen` ran */
async function lostIn(leases: FencingLeases, happen: () => Promise<void>): Promise<number[]> {
  const held: { readonly ttlMs: number; readonly lease: FencingLease }[] = []
  for (let index = 0; index < LEASES; index++) {
    for (const ttlMs of TTLS_MS) {
      const lease = await leases.acquire(`${ttlMs}-${index}`, { ttlMs, record: new Uint8Array() })
      held.push({ ttlMs, lease })
    }
    await delay(STAGGER_MS)
  }
  await happen()
  const lost = held.filter(({ lease }) => lease.lost.aborted).map(({ ttlMs }) => ttlMs)
  await Promise.allSettled(held.map(({ lease }) => lease.release()))
  return lost
}

async function measure(daemons: Contender): Promise<object[]> {
  const config = daemons.clientConfig
  if (config.contender !== 'mycelium') throw new TypeError('the daemons must be ours')
  await using node = await startClientNode(config)
  const figures: object[] = []
  for (const [when, happen] of [
    [`beside ${PROGRAMS_PER_CORE} busy programs a core for ${BUSY_MS} ms`, beBusy],
    ['when the leader falls silent', () => silenceLeader(daemons)],
  ] as const) {
    const lost: number[] = []
    for (let round = 0; round < ROUNDS; round++) {
      lost.push(...(await lostIn(node.primary.leases, happen)))
    }
    for (const ttlMs of TTLS_MS) {
      const ours = lost.filter((one) => one === ttlMs).length
      const name = `leases of ${ttlMs} ms lost ${when}`
      const figure = { name, unit: 'leases', samples: 1, ours, oursSpread: 0 }
      figures.push({ ...figure, peerName: 'held', peer: LEASES * ROUNDS })
    }
  }
  return figures
}

export async function bench(): Promise<readonly object[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-lease-'))
  const daemons = await createMyceliumContender(folder)
  try {
    await daemons.start()
    return await measure(daemons)
  } finally {
    await daemons.stop()
    rmSync(folder, { recursive: true })
  }
}
