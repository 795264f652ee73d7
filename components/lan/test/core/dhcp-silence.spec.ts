import { expect, it } from 'vitest'
import { DhcpSilence, SILENCE_KEPT_MS } from '../../src/core/dhcp-silence.ts'

const OLD = { name: 'wiki', hasLease: true, isUnanswered: false }
const NEW = { name: 'photos', hasLease: false, isUnanswered: false }

/** Returns the state after a deploy has asked in vain and has withdrawn its request. */
function afterFailedDeploy(): DhcpSilence {
  const silence = new DhcpSilence()
  silence.update([OLD, NEW], 0)
  expect(silence.fault?.message).toBeUndefined()
  silence.update([OLD, { ...NEW, isUnanswered: true }], 0)
  expect(silence.fault?.message).toBe('no DHCP server answers for photos')
  silence.update([OLD], SILENCE_KEPT_MS - 1)
  return silence
}

it('remembers the silence after the request, although an older lease still runs', () => {
  expect(afterFailedDeploy().fault?.message).toBe(
    'no DHCP server answered the last request, for photos',
  )
})

it.each([
  ['a server grants an address', [OLD, { ...NEW, hasLease: true }], SILENCE_KEPT_MS - 1],
  ['DHCP is switched off', undefined, SILENCE_KEPT_MS - 1],
  ['an hour has passed', [OLD], SILENCE_KEPT_MS],
])('forgets it when %s', (_, requests, now) => {
  const silence = afterFailedDeploy()
  silence.update(requests, now)
  expect(silence.fault?.message).toBeUndefined()
})

it('forgets it when a renewal is answered at last', () => {
  const silence = new DhcpSilence()
  for (const isUnanswered of [false, true, false]) silence.update([{ ...OLD, isUnanswered }], 0)
  expect(silence.fault?.message).toBeUndefined()
})

it('reports an ended lease as another fault than the silence before it', () => {
  const silence = new DhcpSilence()
  silence.update([{ ...OLD, isUnanswered: true }], 0)
  expect(silence.fault?.name).toBe('dhcp-unanswered')
  silence.update([{ ...OLD, isUnanswered: true, lacksAddress: true }], 0)
  expect(silence.fault).toMatchObject({
    name: 'dhcp-no-address',
    message: 'the LAN cannot reach wiki: no DHCP server gives an address',
  })
})
