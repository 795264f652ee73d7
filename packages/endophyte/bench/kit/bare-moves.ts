/**
 * Redis in a QEMU whose card is wired to a TAP interface, in the network namespace in which this
 * was started. At one message the guest goes on in another QEMU, over the same memory: no page is
 * copied, no lease is asked for, and no output waits. At the next, a new QEMU is made to wait.
 *
 * usage: bare-moves.ts GUEST_ADDRESS MAC READY_LINE
 */
import { once } from 'node:events'
import { openTap } from '@mycelium/gateway'
import { networkKernelArguments, prepareRedisGuest } from '@mycelium/images'
import { createRegion } from '@mycelium/ram'
import { joinStream } from '../../src/core/migration-stream.ts'
import type { Qemu } from '../../src/qemu/qemu-types.ts'
import { probeQemu } from '../../src/qemu/probe.ts'
import { startQemu } from './guest.ts'

/** Of one move, or nothing: it is ready for one. */
export interface BareMove {
  readonly stoodMs?: number
}

const [address = '', mac = '', ready = ''] = process.argv.slice(2)
const image = await prepareRedisGuest()
const host = { qemu: await probeQemu(), accelerator: 'tcg', image } as const
const network = networkKernelArguments({ address: `${address}/24` })
const kernelArguments = `${image.kernelArguments} nokaslr ${network}`
const region = createRegion({ bytes: 256 * 2 ** 20, name: 'bench-guest' })
const tap = openTap({ name: 'tap0', address: address.replace(/\d+$/, '1/24') })
const tell = (move: BareMove): void => void process.send?.(move)

async function start(role: 'run' | 'wait'): Promise<Qemu> {
  const qemu = await startQemu(host, region, { role, kernelArguments, networkCard: { mac } })
  qemu.addEventListener('frames', ({ detail }) => tap.send(detail.frames))
  return qemu
}

let running = await start('run')
let waiting = await start('wait')
/** What comes while the guest runs nowhere. */
let held: Uint8Array[] | undefined
tap.receive(
  (frames) => (held ? held.push(frames) : running.deliver(frames)),
  () => process.exit(1),
)
const head = await running.saveHead()
running.addEventListener('console', ({ detail }) => detail.line.includes(ready) && tell({}))
process.on('disconnect', () => process.exit())
await running.cont()
for (;;) {
  await once(process, 'message')
  held = []
  const { stopped, state } = running.stopAndSaveState()
  await stopped
  const stoppedAt = performance.now()
  await waiting.loadAndContinue(joinStream(head, await state))
  const stoodMs = performance.now() - stoppedAt
  const left = running
  running = waiting
  for (const frames of held) running.deliver(frames)
  held = undefined
  tell({ stoodMs })
  await once(process, 'message') // the client has its answer
  await left.stop()
  waiting = await start('wait')
  tell({})
}
