import { createServer, type Server } from 'node:net'
import type { NetworkInterfaceInfo } from 'node:os'
import { expect, it, onTestFinished } from 'vitest'
import {
  dialableHosts,
  guestSubnetTest,
  listenOnHosts,
  listenOnOne,
  portOf,
  portsToTry,
} from '../src/net.ts'

function create(): Server {
  const server = createServer()
  onTestFinished(() => void server.close())
  return server
}

async function takePort(host: string): Promise<number> {
  return portOf(await listenOnHosts({ hosts: [host], ports: [0], create })) ?? 0
}

it('skips a port that is taken on any host, and leaves it free on the others', async () => {
  const taken = await takePort('127.0.63.2')
  const hosts = ['127.0.63.1', '127.0.63.2']
  const servers = await listenOnHosts({ hosts, ports: [taken, 0], create })
  const port = portOf(servers)
  expect(port).not.toBe(taken)
  expect(servers.map((one) => one.address())).toMatchObject([{ port }, { port }])
  const other = create()
  await listenOnOne(other, [taken, 0], '127.0.63.1')
  expect(portOf([other])).toBe(taken)
  await expect(listenOnHosts({ hosts, ports: [taken], create })).rejects.toMatchObject({
    code: 'EADDRINUSE',
  })
})

it('leaves out a host that this machine lacks, unless it is the only one', async () => {
  const lacking: string[] = []
  const init = { ports: [0], create, skipped: (host: string) => void lacking.push(host) }
  expect(await listenOnHosts({ ...init, hosts: ['fe80::63', '127.0.0.1'] })).toHaveLength(1)
  expect(lacking).toEqual(['fe80::63'])
  await expect(listenOnHosts({ ...init, hosts: ['fe80::63'] })).rejects.toThrow(/^listen /)
})

it('tries each port of a range once, and then a free one', () => {
  const ports = portsToTry({ first: 2_000, last: 2_002 })
  expect(ports.pop()).toBe(0)
  expect(ports.toSorted((one, other) => one - other)).toEqual([2_000, 2_001, 2_002])
  expect(portsToTry(undefined)).toEqual([0])
})

const at = (address: string): NetworkInterfaceInfo[] => [
  { address, netmask: '255.255.255.0', family: 'IPv4', mac: '', internal: false, cidr: null },
]
const MACHINE = {
  eth0: at('192.168.1.2'),
  docker0: at('172.17.0.1'),
  mycelium0: at('10.77.0.1'),
  'mycelium-pods': at('10.42.0.1'),
}

it('recognizes the subnets of VMs and pods', () => {
  const hosts = ['10.77.0.9', '10.42.0.1', '10.77.1.9', '192.168.1.2', 'fd00::1', 'nuc']
  expect(hosts.filter(guestSubnetTest(MACHINE))).toEqual(['10.77.0.9', '10.42.0.1'])
})

it.each([
  ['another machine', '192.168.1.3', ['192.168.1.3', '127.0.0.1']],
  ['this machine', '192.168.1.2', ['172.17.0.1', '192.168.1.2', '127.0.0.1']],
])('selects the hosts of a peer on %s', (_, address, expected) => {
  const hosts = ['127.0.0.1', '172.17.0.1', '10.77.0.2', address]
  expect(dialableHosts(hosts, MACHINE)).toEqual(expected)
})
