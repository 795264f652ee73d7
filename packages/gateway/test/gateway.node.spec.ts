import { createSystemClock } from '@mycelium/identity'
import type { NodeId, VmPort } from '@mycelium/interface'
import { vmPortCases, type VmPortSetup } from '@mycelium/interface/testing'
import { describe, expect, it } from 'vitest'
import { VMS_MAX } from '../src/constants.ts'
import { parseMac, SOURCE_AT } from '../src/core/ethernet.ts'
import { ACK, segmentFrame } from '../src/core/tcp-segment.ts'
import { createGateway, type GatewayDeps, type GatewayVm } from '../src/index.ts'
import { arp, batch, GUEST, marksIn, OTHER, packet } from './frames.ts'
import { GUEST_VM, makeWorld, Outlet, type TestGateway, until, VM } from './gateway-kit.ts'
import { end, transfer } from './packets.ts'

/** Sends one packet per mark from the guest. */
const send = (port: VmPort, ...marks: readonly number[]): void => {
  port.send(batch(...marks.map((mark) => packet({ mark }))))
}

describe('a port satisfies its contract:', () => {
  const setup = async (): Promise<VmPortSetup> => {
    const world = await makeWorld()
    const { segment, gateway } = await world.gateway()
    let hosts = 0
    return {
      port: async () => {
        const port = await world.host(`host-${++hosts}`)
        await until('it is connected', () => gateway.stats(VM).hosts === hosts)
        return port
      },
      frame: (mark) => batch(packet({ to: GUEST.mac, mark })),
      numbersIn: (frames) => marksIn([frames]),
      seen: () => segment.marks,
      arrive: (mark) => segment.arrive(packet({ to: GUEST.mac, from: OTHER, mark })),
      [Symbol.asyncDispose]: () => world.stop(),
    }
  }
  for (const { name, run } of vmPortCases) it(name, () => run(setup))
})

it.each([
  ['only the last segment of a download through another', undefined, 2],
  ['every segment if it must enforce a limit', { bytesPerSecond: 1e9, burstBytes: 1e9 }, 6],
])('a gateway gets %s', async (_, limit, count) => {
  const world = await makeWorld()
  const vms = [{ ...GUEST_VM, ...(limit && { limit }) }]
  const [holder, other] = [await world.gateway('holder', vms), await world.gateway('other', vms)]
  const port = await world.host('a', VM, ['holder', 'other'])
  const inbox = new Outlet()
  await port.activate({ fencing: 1n })
  port.receive(inbox.take)
  const [server, client] = [end(GUEST.address, 80), end('192.0.2.2', 40_000)]
  const segments = transfer({ from: server, to: client }, Array<number>(6).fill(1_400))
  for (const frame of segments) frame.set(parseMac(GUEST.mac), SOURCE_AT)
  const ack = segmentFrame({ from: client, to: server }, { flags: ACK, sequence: 0 })
  ack.set(parseMac(GUEST.mac))
  await until('both are active', () => [holder, other].every(({ gateway }) => gateway.reaches(VM)))
  port.send(batch(...segments.splice(0, 1)))
  // An inbound frame also shows that the host has heard its gateway's acknowledgement.
  for (const [index, { segment }] of [other, holder].entries()) {
    segment.arrive(ack)
    await until('the guest has it', () => inbox.batches.length > index)
  }
  port.send(batch(...segments))
  port.open()
  await until('all has passed', () => holder.segment.marks.length === 6)
  await until('the last has passed', () => other.segment.marks.at(-1) === holder.segment.marks[5])
  expect(other.segment.marks).toHaveLength(count)
})

describe('a guest with one gateway', () => {
  it('keeps its network when the gateway restarts', async () => {
    const world = await makeWorld()
    const before = await world.gateway()
    const port = await world.host('a', VM, ['gateway'], createSystemClock())
    await port.activate({ fencing: 1n })
    await until('it is active', () => before.gateway.reaches(VM))
    port.open()
    send(port, 1)
    await before.segment.shows(1)
    await before.stop()
    expect(before.segment.isClosed).toBe(true)
    const after = await world.gateway()
    await until('it is back', () => {
      send(port, 2)
      return after.segment.marks.length > 0
    })
    expect(new Set(after.segment.marks)).toEqual(new Set([2]))
  })

  it('runs without a network until a gateway responds', async () => {
    const world = await makeWorld()
    const port = await world.host('a', VM, ['gateway'], createSystemClock())
    await port.activate({ fencing: 1n })
    port.open()
    const { segment } = await world.gateway()
    await until('it is connected', () => {
      send(port, 1)
      return segment.marks.length > 0
    })
  })
})

it('both gateways of a guest forward its outbound and inbound frames', async () => {
  const world = await makeWorld()
  const [left, right] = [await world.gateway('left'), await world.gateway('right')]
  const port = await world.host('a', VM, ['left', 'right'])
  await port.activate({ fencing: 1n })
  await until('both have it', () => left.gateway.reaches(VM) && right.gateway.reaches(VM))
  port.open()
  send(port, 1)
  await left.segment.shows(1)
  await right.segment.shows(1)
  const card = new Outlet()
  port.receive(card.take)
  left.segment.arrive(packet({ from: OTHER, mark: 2 }))
  await card.shows(2)
  right.segment.arrive(packet({ from: OTHER, mark: 3 }))
  await card.shows(2, 3)
})

it('a running guest switches to another gateway and leaves the previous one', async () => {
  const world = await makeWorld()
  const [left, right] = [await world.gateway('left'), await world.gateway('right')]
  const port = await world.host('a', VM, ['left'])
  await port.activate({ fencing: 1n })
  port.open()
  const connect = async (gateways: readonly string[], { segment }: TestGateway): Promise<void> => {
    port.setGateways(gateways as NodeId[])
    await until('it is connected', () => {
      send(port, 1)
      return segment.marks.length > 0
    })
  }
  await connect(['left', 'right'], right)
  expect(left.gateway.stats(VM).hosts).toBe(1)
  port.setGateways(['right'] as NodeId[])
  await until('it has left', () => left.gateway.stats(VM).hosts === 0)
  expect(right.gateway.stats(VM).hosts).toBe(1)
  expect(() => port.setGateways([])).toThrow('gateways must name at least one')
})

describe('a gateway', () => {
  const OTHER_VM: GatewayVm = { vm: 'other', mac: OTHER.mac, addresses: [OTHER.address] }

  it('switches frames between its VMs and the external network', async () => {
    const world = await makeWorld()
    const { segment } = await world.gateway('gateway', [GUEST_VM, OTHER_VM])
    const [one, other] = [await world.host('a'), await world.host('b', 'other')]
    const [card, otherCard] = [new Outlet(), new Outlet()]
    one.receive(card.take)
    other.receive(otherCard.take)
    for (const port of [one, other]) {
      await port.activate({ fencing: 1n })
      port.open()
    }
    one.send(
      batch(
        packet({ to: OTHER.mac, mark: 1 }),
        packet({ to: '52:54:00:00:00:99', mark: 2 }),
        packet({ mark: 3 }), // This is a broadcast.
      ),
    )
    await otherCard.shows(1, 3)
    await segment.shows(2, 3)
    segment.arrive(
      packet({ to: GUEST.mac, mark: 4 }),
      packet({ to: '52:54:00:00:00:99', mark: 5 }),
      packet({ mark: 6 }),
    )
    await card.shows(4, 6)
    await otherCard.shows(1, 3, 6)
  })

  it('refuses frames with a spoofed sender, and traffic above the limit', async () => {
    const world = await makeWorld()
    const limit = { bytesPerSecond: 1, burstBytes: 120 }
    const { segment, gateway } = await world.gateway('gateway', [{ ...GUEST_VM, limit }])
    const port = await world.host('a')
    await port.activate({ fencing: 1n })
    port.open()
    const stolen = { ...GUEST, address: OTHER.address }
    port.send(batch(packet({ from: OTHER }), arp(stolen), packet({ mark: 1 }), packet({ mark: 2 })))
    port.send(batch(packet({ mark: 3 })))
    await until('all has come', () => gateway.stats(VM).limited === 1)
    expect(gateway.stats(VM)).toMatchObject({ foreign: 2, passed: 2 })
    expect(segment.marks).toEqual([1, 2])
    expect(() => gateway.stats('nobody')).toThrow('nobody has no port at this gateway')
  })

  it('disconnects a host that sends garbage, reports errors, and keeps running', async () => {
    const world = await makeWorld()
    const { segment, logged } = await world.gateway()
    const channels = await world.channels('liar')
    const channel = await channels.open('gateway' as NodeId, 'vm/vm/port/1')
    channel.send(Uint8Array.of(1, 2, 3)).catch(() => {})
    await expect(channel.receive().next()).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' })
    segment.lose(new Error('it was deleted'))
    expect(logged.toSorted()).toEqual(['gateway-host-failed', 'gateway-segment-lost'])
    const port = await world.host('a')
    await port.activate({ fencing: 1n })
    port.open()
    send(port, 1)
    await segment.shows(1)
  })

  it('changes its set of VMs at runtime without interrupting those that remain', async () => {
    const world = await makeWorld()
    const { segment, gateway } = await world.gateway()
    const port = await world.host('a')
    await port.activate({ fencing: 1n })
    port.open()
    gateway.setVms([GUEST_VM, OTHER_VM])
    const other = await world.host('b', 'other')
    await other.activate({ fencing: 1n })
    other.open()
    send(port, 1)
    await segment.shows(1)
    expect(gateway.stats(VM).hosts).toBe(1)
    await until('the new one is connected', () => gateway.stats('other').hosts === 1)
    expect(() => gateway.setVms([OTHER_VM, { ...GUEST_VM, mac: 'x' }])).toThrow(RangeError)
    expect(gateway.stats(VM).hosts).toBe(1)
    gateway.setVms([GUEST_VM])
    const channels = await world.channels('late')
    const refused = { code: 'ERR_BULK_REFUSED' }
    await expect(channels.open('gateway' as NodeId, 'vm/other/port/1')).rejects.toMatchObject(
      refused,
    )
    send(port, 2)
    await segment.shows(1, 2)
  })

  it.each([
    [Array.from({ length: VMS_MAX + 1 }, (_, index) => ({ ...GUEST_VM, vm: `${index}` })), 'most'],
    [[GUEST_VM, GUEST_VM], 'vms must differ, got vm twice'],
    [[{ ...GUEST_VM, mac: 'x' }], 'mac must be a unicast address like'],
  ])('refuses a configuration that it cannot serve', (vms, message) => {
    const deps = { clock: createSystemClock(), channels: {}, segment: {} }
    expect(() => createGateway(deps as GatewayDeps, { vms })).toThrow(message)
  })
})
