import { expect, it } from 'vitest'
import { AddressClaim } from '../../src/core/address-claim.ts'
import { type Arp, readArp } from '../../src/core/ethernet.ts'

const self = { mac: '02:00:00:00:00:01', address: '192.0.2.9' }
const mac = '02:00:00:00:00:02'
const from = (address: string): Arp => ({
  isQuestion: true,
  by: { mac, address },
  address: self.address,
})

/** Returns the sender addresses of the claim's ARP frames until it holds its address. */
function untilHeld(claim: AddressClaim): readonly unknown[] {
  const senders = []
  while (claim.state.is !== 'held')
    senders.push(readArp(claim.tick(claim.nextDeadline()) ?? new Uint8Array())?.by.address)
  return senders
}

it('answers for the address only after three ARP probes', () => {
  const claim = new AddressClaim(self)
  expect(claim.hear(from('192.0.2.2'), 0)).toBeUndefined()
  expect(untilHeld(claim)).toEqual(['0.0.0.0', '0.0.0.0', '0.0.0.0', self.address])
  expect(claim.hear(from('192.0.2.2'), 1_000)).toBeDefined()
})

it.each([self.address, '0.0.0.0'])(
  'yields the address to a host whose ARP sender is %s, and retries later',
  (address) => {
    const claim = new AddressClaim(self)
    claim.hear(from(address), 0)
    expect(claim.state).toEqual({ is: 'taken', by: mac })
    expect(claim.tick(9_999)).toBeUndefined()
    expect(untilHeld(claim)).toHaveLength(4)
  },
)

it('defends the address once in ten seconds, and yields on a repeated conflict', () => {
  const claim = new AddressClaim(self)
  untilHeld(claim)
  for (const now of [1_000, 11_000]) expect(claim.hear(from(self.address), now)).toBeDefined()
  claim.hear({ ...from(''), by: self }, 11_001)
  expect(claim.state.is).toBe('held')
  expect(claim.hear(from(self.address), 20_999)).toBeUndefined()
  expect(claim.state.is).toBe('taken')
})
