/** Names at the shared address, between real kernels and through gateways that are killed. */
import { spawnSync } from 'node:child_process'
import type { KnownOffer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { addressDuties } from '../../src/component/lan/duties.ts'
import { GATEWAYS, PATIENCE, run, Site } from './site.ts'

const CONNECTIONS = shortOrLong(4, 20)
const BYTES = 100_000
/** Drops 1 % of the segments between the gateways and the LAN's client. */
const LOSS = `nft -f - <<END
table ip loss {
  chain in { type filter hook input priority 0; tcp sport 443 numgen random mod 100 0 drop; }
  chain out { type filter hook output priority 0; tcp dport 443 numgen random mod 100 0 drop; }
}
END`

/** A switch that passes only the frames from the gateways' own MAC addresses. */
const MAC_FILTER = `nft -f - <<END
table bridge macs {
  chain arriving {
    type filter hook prerouting priority 0
    ether saddr != { 02:00:00:00:01:00, 02:00:00:00:01:01 } drop
  }
}
END`

const mayRun = spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0
const NOT_TRIED = mayRun ? '' : ' (not tried: needs root and nftables)'

describe.skipIf(!mayRun).each(shortOrLong(['192.168.1.240-243'], ['192.168.1.240-243', 'dhcp']))(
  `the shared address from %s${NOT_TRIED}`,
  (range) => {
    const ends = new AsyncDisposableStack()
    let site: Site
    let address = ''
    const route = (vm: string, names: string[], isPublic = false) =>
      site.command('house.route', { vm, names, isPublic })
    const publish = (vm: string, port: string, isShared: boolean) =>
      site.command('house.publish', { vm, ports: [port], isShared })
    const list = () => site.command('house.list', {})
    const holder = (): Promise<NodeId> =>
      vi.waitUntil(async () => {
        const node = (await list()).shared?.holder as NodeId | undefined
        return node && site.gateways.has(node) && !site.drained.includes(node) && node
      }, PATIENCE)

    beforeAll(async () => {
      site = ends.use(new Site())
      await site.start()
      if (range !== 'dhcp') return
      const prefix = ['nsenter', `--net=${site.lan.namespace}`]
      const server = await startDnsmasq({
        prefix,
        folder: site.folder,
        range: ['192.168.1.100', '192.168.1.200'],
      })
      ends.defer(() => server.stop())
    })
    afterAll(() => ends.disposeAsync())

    it('is reserved before there is a gateway, and then leads each name to its guest', async () => {
      await expect(route('photos', ['photos.test'])).rejects.toThrow('mycelium lan range')
      await site.command('house.range', { range })
      const reserved = await site.command('house.reserve-shared', { isReserved: true })
      expect(reserved).toEqual(range === 'dhcp' ? {} : { address: '192.168.1.240' })
      // The guests' window scales are above and below the one that clients are told.
      await run(site.guests.photos, 'sysctl net.ipv4.tcp_rmem="4096 131072 67108864"')
      await run(site.guests.vault, 'sysctl net.ipv4.tcp_rmem="4096 131072 262144"')
      await Promise.all([...GATEWAYS.map((node) => site.startGateway(node)), site.bootGuests()])
      address = (await route('photos', ['Photos.Test.', 'album.local'], true)).address ?? ''
      expect(await route('vault', ['vault.test'])).toEqual({ address })
      await site.settle()
      for (const vm of ['photos', 'vault']) {
        expect(await site.lan.ask('open', address, `${vm}.test`)).toBe(`${vm} greets 192.168.1.1`)
        expect(await site.lan.ask('get', address, `${vm}.TEST:80`)).toBe(
          `${vm} greets 192.168.1.1 on 61080`,
        )
      }
      expect(await site.lan.ask('open', address, 'other.test')).toBe('ECONNRESET')
      expect(await site.lan.ask('resolve', 'album.local')).toBe(address)
    })

    it('serves a client that reuses its port, for the same guest and for another', async () => {
      for (const vm of ['photos', 'photos', 'vault', 'photos']) {
        expect(await site.lan.ask('get', address, `${vm}.test`, 5_000)).toContain(`${vm} greets`)
        await expect.poll(() => run(site.lan, 'ss -Htan sport 5000'), PATIENCE).toBe('')
      }
    })

    it('answers the public side only for public names, also through a smaller MTU', async () => {
      const { outside } = site
      expect(await outside.ask('open', address, 'vault.test')).toBe('ECONNRESET')
      expect(await outside.ask('open', address, 'photos.test')).toBe('photos greets 198.51.100.2')
      await outside.ask('echo', BYTES)
      await route('photos', ['photos.test'])
      await site.settle()
      await expect(outside.ask('echo', 1)).rejects.toThrow('ECONNRESET')
    })

    it('keeps connections through the deaths of both holders, and through a drain', async () => {
      await run(site.lan, LOSS)
      const names = Array.from({ length: CONNECTIONS }, (_, at) => (at % 2 ? 'photos' : 'vault'))
      const opened = await Promise.all(
        names.map((vm) => site.lan.ask('open', address, `${vm}.test`)),
      )
      expect(opened).toEqual(names.map((vm) => `${vm} greets 192.168.1.1`))
      for (let death = 0; death < shortOrLong(2, 4); death++) {
        const dead = await holder()
        await Promise.all([site.lan.ask('echo', BYTES), site.kill(dead)])
        await Promise.all([site.lan.ask('echo', 1), site.startGateway(dead)])
        await site.settle(CONNECTIONS)
      }
      // These errors are the prompts of the new holders.
      expect(await run(site.lan, 'nstat -as')).toContain('IcmpInDestUnreachs')
      const node = await holder()
      const duties = addressDuties(await list(), { node, moved: [] } as never)
      expect(duties).toMatchObject([
        { holders: [node], candidates: GATEWAYS.filter((one) => one !== node) },
      ])
      site.drained = [node]
      await holder()
      await site.lan.ask('echo', BYTES)
      site.drained = []
      await run(site.lan, 'nft delete table ip loss')
    })

    it('refuses conflicts and old gateways, and leaves port 80 to its VM', async () => {
      const conflict = { code: 'ERR_NODE_CONFLICT' }
      await expect(route('vault', ['photos.test'])).rejects.toMatchObject(conflict)
      await expect(publish('vault', '443', true)).rejects.toMatchObject(conflict)
      await expect(publish('vault', '1:61443', false)).rejects.toThrow('serves its names')
      site.offers.set('old', [{ service: 'mycelium-house', node: 'old' } as KnownOffer])
      await expect(route('vault', ['new.test'])).rejects.toThrow('old is too old')
      site.offers.delete('old')
      expect((await publish('vault', '80', true)).address).toBe(address)
      expect(await site.lan.ask('get', address, 'photos.test')).toBe(
        'vault greets 192.168.1.1 on 80',
      )
      expect((await list()).shared?.notes).toContainEqual(
        expect.stringContaining('only on port 443'),
      )
      await site.command('house.unpublish', { vm: 'vault' })
      await site.lan.ask('echo', 1)
    })

    it("is reported behind a MAC filter, where the gateways' own addresses work", async () => {
      const notes = async () => (await list()).shared?.notes.join('\n')
      const held = await holder()
      const other = GATEWAYS.find((one) => one !== held) as NodeId
      const faults = async () => (await site.gateways.get(other)?.ask('status'))?.faults
      await site.lan.ask('closeAll')
      await run(site.lan, MAC_FILTER)
      await expect.poll(notes, PATIENCE).toContain(`${address} does not answer ${other}`)
      await expect.poll(faults, PATIENCE).toMatchObject([{ name: 'address-silent' }])
      await run(site.lan, 'nft delete table bridge macs')
      await expect.poll(faults, PATIENCE).toEqual([])

      await run(site.lan, MAC_FILTER)
      await site.command('house.range', { range: 'own' })
      await publish('vault', '80', false)
      await site.settle()
      const machines = ['192.168.1.2', '192.168.1.3']
      const urls = async () => (await list()).vms[0]?.urls
      await expect
        .poll(urls, PATIENCE)
        .toEqual(expect.arrayContaining(machines.map((one) => `http://${one}`)))
      for (const [index, machine] of machines.entries()) {
        const greeting = `greets 10.77.0.${index + 1}`
        expect(await site.lan.ask('get', machine, 'any.test')).toBe(`vault ${greeting} on 80`)
        expect(await site.lan.ask('open', machine, 'photos.test')).toBe(`photos ${greeting}`)
      }
      expect(machines).toContain(await site.lan.ask('resolve', 'vault.garden.local'))

      await site.command('house.unpublish', { vm: 'vault' })
      await run(site.lan, 'nft delete table bridge macs')
      await site.command('house.range', { range })
      expect(await route('photos', ['photos.test'])).toEqual({ address })
    })

    if (shortOrLong(false, true)) {
      it('serves a VM that also has an address of its own', async () => {
        const own = (await publish('photos', '80', false)).address ?? ''
        await route('photos', ['photos.test', 'photos-garden.local'])
        expect(await site.lan.ask('resolve', 'photos-garden.local')).toBe(own)
        expect(await site.lan.ask('get', own, 'photos-garden.local')).toMatch(/^photos .* on 80$/)
        expect(await site.lan.ask('get', address, 'photos-garden.local')).toMatch(
          /^photos .* on 61080$/,
        )
        await site.command('house.unpublish', { vm: 'photos' })
      })

      it('is replaced by relays on a gateway that cannot hold it', async () => {
        await site.lan.ask('closeAll')
        for (const node of GATEWAYS) await site.kill(node)
        await site.startGateway('ann' as NodeId, { isRelay: true })
        const machine = '192.168.1.2'
        expect(await route('photos', ['photos.test'], true)).toEqual({ address: machine })
        await site.settle()
        expect(await site.lan.ask('open', machine, 'vault.test')).toBe('vault greets 10.77.0.1')
        await site.lan.ask('echo', BYTES)
        expect(await site.lan.ask('open', machine, 'other.test')).toBe('ECONNRESET')
        expect(await site.outside.ask('open', machine, 'vault.test')).toBe('ECONNRESET')
        expect(await site.outside.ask('get', machine, 'photos.test')).toContain('photos greets')
      })
    }

    it('is given up with the last name and the reservation', async () => {
      site.vms = site.vms.filter(({ name }) => name !== 'vault')
      expect((await list()).routes).toMatchObject([{ vm: 'photos' }])
      expect(await route('photos', [])).toHaveProperty('address')
      expect(await site.command('house.reserve-shared', { isReserved: false })).toEqual({})
      expect(await list()).not.toHaveProperty('shared')
    })
  },
)
