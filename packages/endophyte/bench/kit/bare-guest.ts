/**
 * Runs Redis in a QEMU whose card is connected to a TAP interface in the current network namespace.
 * There is no tracking, replication, lease or output commit, so this measures QEMU alone.
 *
 * usage: bare-guest.ts GUEST_ADDRESS MAC READY_LINE
 */
import { setTimeout as delay } from 'node:timers/promises'
import { openTap } from '@mycelium/gateway'
import { networkKernelArguments, prepareRedisGuest } from '@mycelium/images'
import { createRegion } from '@mycelium/ram'
import { joinStream } from '../../src/core/qemu/migration-stream.ts'
import type { Qemu } from '../../src/qemu/qemu.ts'
import { probeQemu } from '../../src/qemu/probe.ts'
import { startQemu } from './guest.ts'

export type BareCommand =
  /** Starts a waiting QEMU on the same memory, and ends the previous one. */
  | { readonly type: 'prepare' }
  /** Resumes the guest in the waiting QEMU. */
  | { readonly type: 'move' }
  /** Repeatedly pauses the guest, saves its devices and resumes it, for `ms`. */
  | { readonly type: 'pause'; readonly everyMs: number; readonly ms: number }

/** The message sent when the guest starts serving, and after each command. */
export interface BareReport {
  /** The downtime of a migration. */
  readonly stoodMs?: number
}

const [address = '', mac = '', ready = ''] = process.argv.slice(2)
const image = await prepareRedisGuest()
const host = { qemu: await probeQemu(), accelerator: 'tcg', image } as const
const network = networkKernelArguments({ address: `${address}/24` })
const kernelArguments = `${image.kernelArguments} nokaslr ${network}`
const region = createRegion({ bytes: 256 * 2 ** 20, name: 'bench-guest' })
const tap = openTap({ name: 'tap0', address: address.replace(/\d+$/, '1/24') })
const tell = (report: BareReport): void => void process.send?.(report)

async function start(role: 'run' | 'wait'): Promise<Qemu> {
  const qemu = await startQemu(host, region, { role, kernelArguments, networkCard: { mac } })
  qemu.addEventListener('frames', ({ detail }) => tap.send(detail.frames))
  return qemu
}

let running = await start('run')
let other: Qemu | undefined
/** The frames that arrive while the guest is not running in either QEMU. */
let held: Uint8Array[] | undefined
tap.receive(
  (frames) => (held ? held.push(frames) : running.deliver(frames)),
  () => process.exit(1),
)
const head = await running.saveHead()
running.addEventListener('console', ({ detail }) => detail.line.includes(ready) && tell({}))

async function move(next: Qemu): Promise<number> {
  held = []
  const { stopped, state } = running.stopAndSaveState()
  await stopped
  const stoppedAt = performance.now()
  await next.load(joinStream(head, await state))
  await next.cont()
  const stoodMs = performance.now() - stoppedAt
  ;[running, other] = [next, running]
  for (const frames of held) running.deliver(frames)
  held = undefined
  return stoodMs
}

async function perform(command: BareCommand): Promise<BareReport> {
  switch (command.type) {
    case 'prepare':
      await other?.stop()
      other = await start('wait')
      return {}
    case 'move':
      if (other === undefined) throw new Error('no QEMU waits')
      return { stoodMs: await move(other) }
    case 'pause':
      for (const until = performance.now() + command.ms; performance.now() < until;) {
        const due = delay(command.everyMs)
        await running.stopAndSaveState().state
        await Promise.all([running.cont(), due])
      }
      return {}
  }
}

process.on('message', (command: BareCommand) => void perform(command).then(tell))
process.on('disconnect', () => process.exit())
await running.cont()
