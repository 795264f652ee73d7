/** Names through an edge, between real kernels, while gateways and the edge are killed. */
import { spawnSync } from 'node:child_process'
import { EDGE_PORTS } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { GATEWAYS, PATIENCE, peer, run, Site } from './site.ts'

const EDGE = '203.0.113.7'
const BYTES = 300_000
/** The home's router forwards no port. */
const NAT = `nft -f - <<END
table ip router {
  chain leaving { type nat hook postrouting priority 100; iifname eth0 masquerade; }
  chain passing { type filter hook forward priority 0; oifname eth0 ct state new drop; }
}
END`

const mayRun = spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0
const NOT_TRIED = mayRun ? '' : ' (not tried: needs root and nftables)'

describe.skipIf(!mayRun)(`a visitor at the edge${NOT_TRIED}`, () => {
  let site: Site
  let machine: ReturnType<typeof peer>
  let edge: ReturnType<typeof peer> | undefined

  async function startEdge(): Promise<void> {
    edge = peer(machine.namespace)
    await edge.ask('runEdge', EDGE)
  }

  async function startGateway(node: NodeId): Promise<void> {
    await site.startGateway(node)
    const gateway = site.gateways.get(node)
    await gateway?.ask('useEdge', 1 + GATEWAYS.indexOf(node), EDGE)
    await vi.waitUntil(() => gateway?.ask('edgeStatus'), PATIENCE)
  }

  const holder = (): Promise<NodeId> =>
    vi.waitUntil(async () => {
      const node = (await site.command('house.list', {})).shared?.holder as NodeId
      const status = await site.gateways.get(node)?.ask('edgeStatus')
      return status?.served.includes(EDGE_PORTS.https) && node
    }, PATIENCE)

  beforeAll(async () => {
    site = new Site()
    machine = peer()
    await Promise.all([site.start(), machine.ready])
    await run(
      site.lan,
      `ip link add rented up type veth peer name eth0 netns ${machine.namespace}`,
      'ip addr add 203.0.113.1/24 dev rented',
      NAT,
    )
    await run(
      machine,
      `ip addr add ${EDGE}/24 dev eth0; ip link set eth0 up`,
      'ip route add default via 203.0.113.1',
    )
    await site.command('house.range', { range: '192.168.1.240-243' })
    await Promise.all([startEdge(), ...GATEWAYS.map(startGateway), site.bootGuests()])
    await site.command('house.route', { vm: 'photos', names: ['photos.test'], isPublic: true })
    await site.command('house.route', { vm: 'vault', names: ['vault.test'], isPublic: false })
    await site.settle()
    await holder()
  })
  afterAll(async () => {
    await Promise.all([edge?.end('kill'), machine.end(), site[Symbol.asyncDispose]()])
  })

  it('reaches only public names, with its own address, also through a smaller MTU', async () => {
    const { outside } = site
    expect(await outside.ask('open', EDGE, 'vault.test')).toBe('ECONNRESET')
    expect(await outside.ask('get', EDGE, 'photos.test')).toBe(
      'photos greets 198.51.100.2 on 61080',
    )
    expect(await outside.ask('open', EDGE, 'photos.test')).toBe('photos greets 198.51.100.2')
    await outside.ask('echo', BYTES)
  })

  it('keeps its connection while the edge is killed and started again', async () => {
    await edge?.end('kill')
    await Promise.all([site.outside.ask('echo', BYTES), startEdge()])
    expect(await site.outside.ask('open', EDGE, 'photos.test')).toContain('photos greets')
  })

  it('keeps its connections while each holder loses power', async () => {
    for (const _ of GATEWAYS) {
      const dead = await holder()
      // The edge is not told, and keeps the dead holder's tunnel.
      await run(
        site.gateways.get(dead)!,
        'nft "table ip off { chain out { type filter hook output priority 0; policy drop; }; }"',
      )
      await Promise.all([site.outside.ask('echo', BYTES), site.kill(dead)])
      await Promise.all([site.outside.ask('echo', BYTES), startGateway(dead)])
      await site.settle(2)
    }
    expect(await site.outside.ask('open', EDGE, 'photos.test')).toContain('photos greets')
  })

  it('gets through again after a reload of nftables', async () => {
    await run(machine, 'nft flush ruleset')
    await vi.waitFor(async () => {
      expect(await site.outside.ask('open', EDGE, 'photos.test')).toContain('photos greets')
    }, PATIENCE)
  })

  it('reaches only a holder that a full node lists as a member and a gateway', async () => {
    const node = await holder()
    const [key, other] = node === GATEWAYS[0] ? [1, 2] : [2, 1]
    const isShown = async (members: number[], gateways: number[], served?: number[]) => {
      const fullNode = peer(site.lan.namespace)
      await using _ = { [Symbol.asyncDispose]: async () => void (await fullNode.end('kill')) }
      await fullNode.ask('connectFullNode', EDGE, members, gateways)
      await vi.waitFor(async () => {
        const status = await site.gateways.get(node)?.ask('edgeStatus')
        expect(status?.served.filter((port) => port === EDGE_PORTS.https)).toEqual(served)
      }, PATIENCE)
    }
    await isShown([key, other], [other], [])
    await isShown([other], [other], undefined)
    await isShown([key, other], [key, other], [EDGE_PORTS.https])
  })
})
