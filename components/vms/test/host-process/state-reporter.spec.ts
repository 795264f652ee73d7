import { type EndophyteEvents, type EndophyteHost, MachineStateError } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { createVirtualClock } from '@mycelium/simulator'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { decodeFromHost, encodeControl, type FromHost } from '../../src/host-protocol/host-wire.ts'
import { StateReporter } from '../../src/host-process/state-reporter.ts'

class Events extends TypedTarget<EndophyteEvents> {
  readonly ended = new Promise<undefined>(() => {})

  tell<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void {
    this.emit(name, detail)
  }
}

let told: FromHost[]
let reporter: StateReporter
let host: Events
const state = () => told.findLast((one) => one.type === 'state')?.state

beforeEach(() => {
  const log = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => log.mockRestore())
  told = []
  reporter = new StateReporter((message) => told.push(decodeFromHost(encodeControl(message))))
  host = new Events()
  reporter.listen(host)
  reporter.listenToEpochs(host as unknown as EndophyteHost, createVirtualClock())
  host.tell('machine', { pid: 7, accelerator: 'tcg', vcpuThreads: [8] })
  reporter.has('backup')
})

it('reports a hung QEMU with its process id until it responds again', () => {
  host.tell('fault', { name: 'qemu-hung', isPresent: true })
  expect(state()?.hungQemuPid).toBe(7)
  host.tell('fault', { name: 'qemu-hung', isPresent: false })
  expect(state()).not.toHaveProperty('hungQemuPid')
})

it('reports a guest that is paused for its lease, and its continuation', () => {
  for (const isPaused of [true, false]) {
    host.tell('lease-pause', { isPaused })
    expect(state()?.isLeaseLate).toBe(isPaused)
  }
})

it('reports a host that stays after a move as a standby, without its former figures', () => {
  host.tell('lease', { epoch: 5n, at: 2 })
  host.tell('takeover', { epoch: '4.9', fencing: 5n, missedAt: 1, grantedAt: 2, loadedAt: 3 })
  host.tell('tracker', { tier: 'async', rejected: [] })
  host.tell('in-sync', { members: ['a' as NodeId] })
  host.tell('stayed', {})
  told = []
  reporter.tellAll()
  expect(told.map(({ type }) => type)).toEqual(['state', 'machine'])
  expect(state()).toEqual({
    role: 'backup',
    text: 'waits',
    hasMemory: true,
    isDiskHung: false,
    sentBytes: 0,
  })
})

it('still reports a missing disk in its final state', () => {
  host.tell('fault', { name: 'disk-missing', isPresent: true })
  reporter.ended(new Error('its files are gone'))
  expect(state()).toMatchObject({ role: 'ended', text: 'its files are gone', isDiskMissing: true })
})

it('sends a new daemon the full state of a guest that migrated here', () => {
  const times = { missedAt: 1, grantedAt: 2, loadedAt: 3 }
  host.tell('takeover', { epoch: '4.9', fencing: 5n, ...times })
  host.tell('moved', { from: 'a' as NodeId, blackoutMs: 20 })
  host.tell('in-sync', { members: ['a' as NodeId] })
  reporter.has('backup') // This event arrives late.
  reporter.notMoved('one', 'it writes too fast')
  told = []
  reporter.tellAll()
  expect(told).toMatchObject([
    { state: { role: 'active', backupCount: 1, notMoved: { attempt: 'one' } } },
    { type: 'machine', pid: 7, vcpuThreads: [8] },
    { takeover: { epoch: '4.9', ...times, blackoutMs: 20 } },
  ])
})

it('reports in one sentence why QEMU cannot load the guest', () => {
  const reason = 'qemu-system-x86_64: Unknown section "hpet". Make sure that\nload failed'
  reporter.ended(new MachineStateError({ doing: 'load', reason }))
  expect(state()?.unfit).toBe('its QEMU cannot load the guest: Unknown section "hpet"')
})

it('reports a failure if its disk is full', () => {
  reporter.ended(
    Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', syscall: 'write', errno: -28 }),
  )
  expect(state()).toMatchObject({ role: 'ended', hasFailed: true })
})

it('reports a growing delay while no checkpoint ends, until the host has ended', async () => {
  const clock = createVirtualClock()
  const end = Promise.withResolvers<undefined>()
  const startedAt = clock.now()
  const stats = () => ({
    delay: { delayMs: clock.now() - startedAt, maxDelayMs: 250, slowdown: 1 },
  })
  const following = reporter.followFigures({ ended: end.promise, stats } as never, clock)
  await clock.advance(20_500)
  expect(state()?.delay).toEqual({ delayMs: 20_000, maxDelayMs: 250, slowdown: 1 })
  end.resolve(undefined)
  await following
})

it('reports the disk writes of a guest that has no standby', async () => {
  const clock = createVirtualClock()
  const figures = { writtenBytes: 0 }
  void reporter.followFigures({ ended: host.ended, stats: () => figures } as never, clock)
  expect(state()?.writtenBytes).toBe(0)
  figures.writtenBytes = 4_096
  await clock.advance(5_000)
  expect(state()?.writtenBytes).toBe(4_096)
})
