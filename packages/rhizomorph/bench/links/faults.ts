/** Measures the cost of link failures during a transfer. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Delivery, sharedNow, type TransferOrder } from './orders.ts'
import { Program } from './program.ts'
import { longestGapMs, nextAfterMs, rateBetween, settledAfterMs } from './rates.ts'
import type { RelayConfig, RelayOrder } from './relay.ts'
import { Setting } from './setting.ts'
import type { Fault } from './shaped-network.ts'

const RELAY = new URL('relay.ts', import.meta.url)

/** Small: what waits for a part that is lost waits for as little else as possible. */
const MESSAGE_BYTES: number = 256 * 1024
/** So long the rate before is measured. */
const BEFORE_MS = 1_000
/** So long after the fault its consequences are looked for. */
const AFTER_MS = 3_000
const REACHED_SHARE = 0.9

export interface FaultInit {
  /** Of each link. The first breaks. */
  readonly megabits: readonly number[]
  /** To be transferred. */
  readonly bytes: number
}

export interface FaultReport {
  /** Megabits per second in the second before. */
  readonly rateBefore: number
  /** Longest time without a message at the receiver, in the second before. */
  readonly gapBeforeMs: number
  /** The same after the fault. */
  readonly gapMs: number
  /** Until 0.9 of what is left are carried, and stay so; infinite: never. */
  readonly recoveryMs: number
  /** At the end. */
  readonly linksUp: number
  readonly resentBytes: number
}

/** One of several links breaks. Rejects if something is lost, or the link is not given up. */
export async function breakOne(fault: Fault, init: FaultInit): Promise<FaultReport> {
  await using setting = await Setting.create(init.megabits)
  await setting.open(setting.paths())
  return await breakFirst(setting, init, () => setting.network.break([0], fault))
}

/** The first of several links goes through a relay, which is killed or changes bits. */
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
 * All links break, and the first works again `outageMs` later.
 *
 * @returns milliseconds from then to the next message at the receiver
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
  /** When the harm began and when it was done. */
  readonly harm: { readonly fromMs: number; readonly toMs: number }
}

/**
 * Starts a transfer, does `harm` when half of it has come, and then `heals`. A quarter is sent
 * after the harm, however slow this process is. Rejects if something is lost.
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
