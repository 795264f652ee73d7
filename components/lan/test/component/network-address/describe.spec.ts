import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { statusCodec, type VirtualIpStatus } from '../../../src/component/lan/gateway-state.ts'
import { describeAddress } from '../../../src/component/network-address/describe.ts'

const holder = 'a' as NodeId
const address = '10.0.0.1'

function described(slot: string, status: Partial<VirtualIpStatus>, ...reasons: string[][]) {
  const offer = { service: '', node: holder, endpoints: [], isReached: true }
  const offersOf = () => reasons.map((why) => ({ ...offer, details: { why } }))
  const clock = createVirtualClock({ startUnixMs: 60_000 })
  const plan = { range: { first: 0x0a_00_00_01, last: 0x0a_00_00_01 }, publications: [] }
  const lease = { holder, record: statusCodec.encode({ planAt: 0, problems: [], ...status }) }
  return describeAddress(
    { clock, directory: { node: () => undefined, offersOf } },
    { plan, slot, lease },
  )
}

it('names the holder only once it serves the address', () => {
  expect(described(address, { address })).toEqual({ address, holder })
  expect(described(address, { stranger: 'the device X' })).toEqual({
    address,
    lack: expect.stringMatching(/^the device X has .*\. To do: /),
    remedy: expect.stringMatching(/^reserve more addresses/),
  })
})

it('gives the reasons of the nodes only if none can hold it', () => {
  expect(described(address, {}, ['it is on Wi-Fi']).lack).toContain('as it is on Wi-Fi. To do: ')
  expect(described(address, {}, ['it is on Wi-Fi'], []).lack).toContain('. To do: wait')
})

it('shows an address from DHCP until its lease ends', () => {
  const times = { startedAt: 0, renewSeconds: 1, rebindSeconds: 2 }
  const lease = { address, server: '10.0.0.9', serverMac: '02:00:00:00:00:09', ...times }
  const lasting = (seconds: number) =>
    described('dhcp/_network', { dhcp: { lease: { ...lease, seconds }, unansweredOn: 'eth0' } })
  expect(lasting(61).address).toBe(address)
  expect(lasting(60)).toEqual({
    lack: expect.stringContaining('no DHCP server answers on eth0'),
    remedy: expect.stringMatching(/^check the router/),
  })
})
