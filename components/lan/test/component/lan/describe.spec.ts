import { expect, it } from 'vitest'
import { byNameOnly, describePublication } from '../../../src/component/lan/describe.ts'
import type { DhcpStatus } from '../../../src/component/lan/gateway-state.ts'

const ports = [{ protocol: 'tcp', own: 80, guest: 80, count: 1 }] as const
const lease = {
  ...{ address: '192.0.2.9', server: '192.0.2.1', serverMac: '02:00:00:00:00:01' },
  ...{ startedAt: 0, seconds: 3_600, renewSeconds: 1_800, rebindSeconds: 3_150 },
}

function described(dhcp: DhcpStatus) {
  const status = { planAt: 1, problems: [], address: dhcp.lease?.address }
  const names = ['a.net.local', 'a-net.local'] as const
  return describePublication(
    { vm: 'a', id: 'a', isLeased: true, isShared: false, ports },
    { status, dhcp, names, able: [], isStopped: false, localProblem: undefined },
  )
}

it('shows the leased address', () => {
  expect(described({ lease })).toMatchObject({
    host: '192.0.2.9',
    urls: ['http://192.0.2.9', 'http://a.net.local'],
    notes: [],
  })
})

it('shows no HTTPS URL with an address for a VM that answers only to its names', () => {
  const urls = ['https://192.0.2.9', 'https://a.net.local', 'https://192.0.2.9:8443']
  expect(byNameOnly({ ...described({ lease }), urls }).urls).toEqual(urls.slice(1))
})

it('says what a silent DHCP server means', () => {
  const unansweredOn = 'eth0'
  expect(described({ lease, unansweredOn }).notes).toEqual([
    'no DHCP server answers on eth0; 192.0.2.9 is valid until 1970-01-01T01:00:00.000Z',
  ])
  const { host, urls, notes } = described({ unansweredOn })
  expect([host, urls]).toEqual([undefined, []])
  expect(notes.at(-1)).toMatch(/no DHCP server answers on eth0.*lan range own.*lan range 192/)
})

it('shows the address of each gateway, and no mDNS name, on rented servers', () => {
  const own = ['203.0.113.7', '198.51.100.7']
  const status = { planAt: 1, problems: [], address: own[0], whyPorts: 'lan range is own' }
  const shown = describePublication(
    { vm: 'a', id: 'a', isLeased: true, isShared: false, ports },
    {
      status,
      own,
      names: ['a.net.local', 'a-net.local'],
      able: [],
      isStopped: false,
      localProblem: undefined,
    },
  )
  expect(shown).toMatchObject({ host: own[0], urls: own.map((one) => `http://${one}`) })
  expect(shown.notes).toEqual([expect.stringContaining('each gateway opens its ports')])
})
