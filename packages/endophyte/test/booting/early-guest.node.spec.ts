/** The order of a booting host's steps around the lease, with a machine that only notes them. */
import type { NodeId, VmPort, VmPortEvents } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, onTestFinished, test } from 'vitest'
import { BootingVmHost } from '../../src/booting/booting-host.ts'
import { HELD_OUTPUT_MAX } from '../../src/booting/lease-gate.ts'
import type { BootingHostDeps } from '../../src/booting/types.ts'
import { WAIT_TTLS } from '../../src/core/booting/boot-overlap.ts'
import { encodeVmRecord } from '../../src/core/vm-record.ts'
import type { MachineFactory } from '../../src/machine/machine-factory.ts'
import type { MachineEvents } from '../../src/machine/machine.ts'
import { segmentOf } from '../segments.ts'

const TTL_MS = 3_000
const [FORMER, SELF, THIRD] = ['former', 'self', 'third'] as NodeId[] as [NodeId, NodeId, NodeId]
const frameOf = (from: number): Uint8Array => segmentOf({ from })

class NotingMachine extends TypedTarget<MachineEvents> {
  readonly balloon = {}
  readonly #steps: string[]

  constructor(steps: string[]) {
    super()
    this.#steps = steps
  }

  sends(frames: Uint8Array): void {
    this.emit('frames', { frames })
  }

  start = async (): Promise<void> => void this.#steps.push('start')
  bind = (): void => void this.#steps.push('bind')
  cont = async (): Promise<void> => {}
  stop = async (): Promise<void> => {}
  isHung = async (): Promise<boolean> => false;
  [Symbol.asyncDispose] = async (): Promise<void> => void this.#steps.push('end')
}

/**
 * Lets a waiting host boot early, while the former host still renews its lease.
 * @param hasRival - true if a third host has asked for the lease first
 */
async function startEarly(hasRival = false) {
  const clock = createVirtualClock()
  const grantor = createMemoryLeases({ clock })
  const [former, own, third] = [FORMER, SELF, THIRD].map((node) => grantor.createClient(node))
  const initOf = (runner: NodeId) => ({
    ttlMs: TTL_MS,
    record: encodeVmRecord({ state: 'running', inSync: [], runner }),
  })
  await former!.leases.acquire('vm', initOf(FORMER))
  const [steps, sent]: [string[], Uint8Array[]] = [[], []]
  const machine = new NotingMachine(steps)
  const machines = { pinFiles: () => {}, createUnreplicated: () => machine, [Symbol.dispose]() {} }
  const port = Object.assign(new TypedTarget<VmPortEvents>(), {
    activate: async () => void steps.push('activate'),
    send: (frames: Uint8Array) => sent.push(frames),
    ...{ open: () => steps.push('open'), receive: () => {} },
  })
  let setDown = (_: boolean): void => {}
  const deps: Omit<BootingHostDeps, 'machine'> = {
    ...{ clock, leases: own!.leases, port: port as unknown as VmPort },
    watchHost: (_node, _signal, changed) => (setDown = changed),
    prepareEarlyBoot: async () => ({ sizeBytes: 4_096 }),
    beforeBoot: async () => void steps.push('memory'),
    attachDisk: async () => ({
      ...{ socketPath: '', exportName: '', sizeBytes: 4_096, continuity: steps.push('disk') },
      ...{ lost: new Promise<void>(() => {}), [Symbol.asyncDispose]: async () => {} },
    }),
  }
  const config = { vm: 'vm', self: SELF, ttlMs: TTL_MS, after: 0n, isFirst: false }
  const host = new BootingVmHost(
    deps as BootingHostDeps,
    config,
    machines as unknown as MachineFactory,
  )
  const taken = hasRival && third!.leases.acquire('vm', initOf(THIRD))
  await clock.advance(1)
  void host.run()
  onTestFinished(async () => {
    await host.stop()
    await Promise.all([former, own, third].map((client) => client!.leases.stop()))
    grantor[Symbol.dispose]()
  })
  await clock.advance(1)
  setDown(true)
  await clock.advance(1)
  return { clock, former: former!, taken, machine, steps, sent }
}

test('the newest frames of an early guest go out in order, and only after the expiry', async () => {
  const { clock, former, machine, steps, sent } = await startEarly()
  former.setConnected(false)
  const frames = Array.from({ length: HELD_OUTPUT_MAX + 1 }, (_, index) => frameOf(1_000 + index))
  for (const frame of frames) machine.sends(frame)
  await clock.advance(TTL_MS - 10)
  expect([steps, sent]).toEqual([['start'], []])
  await clock.advance(TTL_MS / 10)
  expect(steps).toEqual(['start', 'activate', 'disk', 'bind', 'memory', 'open'])
  machine.sends(frameOf(9))
  expect(sent).toEqual([...frames.slice(1), frameOf(9)])
})

test('it ends unheard if the former host goes on renewing', async () => {
  const { clock, machine, steps, sent } = await startEarly()
  machine.sends(frameOf(9))
  await clock.advance(WAIT_TTLS * TTL_MS)
  expect([steps, sent]).toEqual([['start', 'end'], []])
})

test('it ends unheard if another host gets the lease', async () => {
  const { clock, former, taken, machine, steps, sent } = await startEarly(true)
  machine.sends(frameOf(9))
  former.setConnected(false)
  await clock.advance(1.1 * TTL_MS)
  expect(await taken).toHaveProperty('epoch', 2n)
  expect([steps, sent]).toEqual([['start', 'end'], []])
})
