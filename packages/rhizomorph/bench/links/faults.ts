/** Measures the cost of link failures during a transfer. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Delivery, sharedNow, type TransferOrder } from './orders.ts'
import { Program } from './program.ts'
import { longestGapMs, nextAfterMs, rateBetween, settledAfterMs } from './rates.ts'
import type { RelayConfig, RelayOrder } from './relay.ts'
import { Setting } from './setting.ts'
import type { Fault } from '@mycelium/test-support/shaped-network'

const RELAY = new URL('relay.ts', import.meta.url)

/** Messages are small, so that one that waits for a lost fragment waits for little else. */
const MESSAGE_BYTES: number = 256 * 1024
/** The period before the fault over which the baseline is measured. */
const BEFORE_MS = 1_000
/** The period after the fault in which its effects are measured. */
const AFTER_MS = 3_000
const REACHED_SHARE = 0.9

export interface FaultInit {
  /** The speed of each link in Mbit/s. The first link is the one that fails. */
  readonly megabits: readonly number[]
  /** The number of bytes to transfer. */
  readonly bytes: number
}

export interface FaultReport {
  /** The throughput in Mbit/s during the second before the fault. */
  readonly rateBefore: number
  /** The longest gap between deliveries during the second before the fault. */
  readonly gapBeforeMs: number
  /** The longest gap between deliveries after the fault. */
  readonly gapMs: number
  /** The time until throughput stays at 90% of the remaining capacity, or `Infinity` if never. */
  readonly recoveryMs: number
  /** The number of links that are up at the end. */
  readonly linksUp: number
  readonly resentBytes: number
}

/** Breaks one of several links. Rejects if data is lost, or if the sender keeps the link. */
export async function breakOne(fault: Fault, init: FaultInit): Promise<FaultReport> {
  await using setting = await Setting.create(init.megabits)
  await setting.open(setting.paths())
  return await breakFirst(setting, init, () => setting.network.break([0], fault))
}

/** Routes the first of several links through a relay, which is then killed or corrupts data. */
export async function breakRelay(how: 'kill' | 'spoil', init: FaultInit): Promise<FaultReport> {
  await using setting = await Setting.create(init.megabits)
  const { ends, network } = setting
  const config: RelayConfig = { host: '127.0.0.1', port: ends.port }
  await using relay = new Program<RelayOrder>(RELAY, config, network.far)
  const { port } = await relay.ask<{ readonly port: number }>({ kind: 'listen' })
  await setting.open(setting.paths().map((path, index) => (index > 0 ? path : { ...path, port })))
  return await breakFirst(setting, init, async () => {
    if (how === 'kill') await relay.kill()
    else await relay.ask({ kind: 'spoil' })
  })
}

async function breakFirst(
  setting: Setting,
  { megabits, bytes }: FaultInit,
  harm: () => void | Promise<void>,
): Promise<FaultReport> {
  const { deliveries, harm: span } = await transferThrough(setting, bytes, harm)
  const { fromMs, toMs } = span
  const sender = await setting.ends.untilLinksUp(megabits.length - 1)
  const before = deliveries.filter(([at]) => at <= fromMs)
  const beforeSpan = { fromMs: fromMs - BEFORE_MS, toMs: fromMs }
  const rateBefore = rateBetween(before, beforeSpan)
  const total = megabits.reduce((sum, each) => sum + each, 0)
  const left = rateBefore * (1 - (megabits[0] ?? 0) / total)
  const after = { fromMs: toMs, toMs: toMs + AFTER_MS }
  return {
    rateBefore,
    gapBeforeMs: longestGapMs(before, beforeSpan),
    gapMs: longestGapMs(deliveries, { ...after, fromMs }),
    recoveryMs: settledAfterMs(deliveries, { ...after, megabits: REACHED_SHARE * left }),
    linksUp: sender.linksUp,
    resentBytes: sender.resentBytes,
  }
}

/**
 * Breaks all links, and restores the first after `outageMs`.
 *
 * @returns the milliseconds from then until the next delivery
 */
export async function breakAll(
  fault: Fault,
  { megabits, bytes, outageMs }: FaultInit & { readonly outageMs: number },
): Promise<number> {
  await using setting = await Setting.create(megabits)
  const { network } = setting
  await setting.open(setting.paths())
  const links = [...megabits.keys()]
  let mendedAtMs = 0
  const harm = (): void => network.break(links, fault)
  const { deliveries } = await transferThrough(setting, bytes, harm, async () => {
    await delay(outageMs)
    mendedAtMs = sharedNow()
    network.break(links.slice(1), fault)
  })
  await setting.ends.untilLinksUp(1)
  return nextAfterMs(deliveries, mendedAtMs)
}

interface Harmed {
  readonly deliveries: readonly Delivery[]
  /** When the fault injection started and finished. */
  readonly harm: { readonly fromMs: number; readonly toMs: number }
}

/**
 * Runs a transfer, calls `harm` when half has arrived, and then calls `heal`. The last quarter is
 * always sent after `harm`, however slow this process is. Rejects if data is lost.
 */
async function transferThrough(
  { ends }: Setting,
  bytes: number,
  harm: () => void | Promise<void>,
  heal: () => Promise<void> = async () => {},
): Promise<Harmed> {
  const half = ends.receiver.told('half')
  const order: TransferOrder = { bytes, messageBytes: MESSAGE_BYTES, isHashed: true, isHeld: true }
  const transferred = ends.transfer(order)
  const harmed = (async () => {
    await half
    const fromMs = sharedNow()
    await harm()
    const toMs = sharedNow()
    await ends.sender.ask({ kind: 'go-on' })
    await heal()
    return { fromMs, toMs }
  })()
  const [{ deliveries }, span] = await Promise.all([transferred, harmed])
  return { deliveries, harm: span }
}
