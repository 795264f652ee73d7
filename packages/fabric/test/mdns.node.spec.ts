/** Tests mDNS with real multicast, between two network namespaces that have no default route. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { LanMachine } from './programs/lan-machine.ts'

const mayRun = spawnSync('unshare', ['--net', 'ip', 'link', 'set', 'lo', 'up']).status === 0
const NOT_TRIED = mayRun ? '' : ' (not tried: needs root and iproute2)'
const GARDEN = { quietMdns: { network: 'garden' } }

type Machine = NamespaceProcess<LanMachine>

async function ip(machine: Machine, ...lines: string[]): Promise<void> {
  for (const line of lines) await machine.execute(['ip', ...line.split(' ')])
}

describe.skipIf(!mayRun)(`two machines on a LAN${NOT_TRIED}`, () => {
  let ann: Machine, bob: Machine

  beforeAll(async () => {
    const program = join(import.meta.dirname, 'programs/lan-machine.ts')
    ann = new NamespaceProcess({ program })
    bob = new NamespaceProcess({ program })
    await bob.ready
    // The first interface of this machine leads nowhere.
    await ip(
      ann,
      'link set lo up',
      'link add first up type veth peer name end',
      'link set end up',
      'address add 172.17.0.1/24 dev first',
      `link add eth0 up type veth peer name eth0 netns ${bob.namespace}`,
      'address add 192.168.1.1/24 dev eth0',
    )
    await ip(bob, 'link set lo up', 'link set eth0 up')
  })
  afterEach(async () => void (await Promise.all([ann.ask('stopAll'), bob.ask('stopAll')])))
  afterAll(async () => void (await Promise.all([ann.end(), bob.end()])))

  it('members meet when an address comes late, beside Avahi and other networks', async () => {
    await ann.ask('occupy', true)
    await ann.ask('start', { quietMdns: { network: 'orchard' } })
    await ann.ask('start', { ...GARDEN, listen: ['/ip4/127.0.0.1/tcp/0'] })
    const [a, b] = [await ann.ask('start', GARDEN), await bob.ask('start', GARDEN)]
    await ip(bob, 'address add 192.168.1.2/24 dev eth0')
    await bob.ask('poll')
    expect(await bob.ask('untilUp', b, a)).toEqual([a])
    expect(await ann.ask('untilUp', a, b)).toEqual([b])
    await ann.ask('release')
  })

  it('a node that stops listening has no port, and is found again when it listens', async () => {
    const ports = () => ann.execute(['ss', '--no-header', '--listening', '--tcp', '--udp', '-n'])
    const a = await ann.ask('start', GARDEN)
    await expect.poll(ports, { timeout: 60_000 }).toMatch(/^udp .*:5353 [^]*^tcp /m)
    await ann.ask('setListening', a, false)
    await expect.poll(ports, { timeout: 60_000 }).toBe('')
    await ann.ask('setListening', a, true)
    await expect.poll(ports, { timeout: 60_000 }).toMatch(/^udp .*:5353 [^]*^tcp /m)
    expect(await bob.ask('untilUp', await bob.ask('start', GARDEN), a)).toEqual([a])
  })

  it('a node warns while another program keeps the port to itself, and recovers', async () => {
    await bob.ask('occupy', false)
    const [a, b] = [await ann.ask('start', GARDEN), await bob.ask('start', GARDEN)]
    await expect.poll(() => bob.ask('warnings'), { timeout: 60_000 }).toEqual(['mDNS fails'])
    await bob.ask('release')
    await bob.ask('poll')
    expect(await bob.ask('untilUp', b, a)).toEqual([a])
  })

  it("libp2p's own mDNS works, and the quiet form hears known peers that use it", async () => {
    // That form sends by the routing table.
    for (const machine of [ann, bob]) await ip(machine, 'route add 224.0.0.0/4 dev eth0')
    const a = await ann.ask('start', { mdns: { interval: 1_000 } })
    expect(await bob.ask('untilUp', await bob.ask('start', { mdns: true }), a)).toEqual([a])
    const peers = [{ peer: a, addresses: ['/ip4/192.168.1.1/tcp/1'] }]
    const b = await bob.ask('start', { ...GARDEN, peers })
    expect(await bob.ask('untilUp', b, a)).toEqual([a])
  })
})
