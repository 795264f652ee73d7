/** Tests the pod network on two machines in namespaces that are connected only by channels. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { REQUEST_BYTES_MAX } from '../src/constants.ts'
import type { Cluster, NetworkPolicy } from '../src/index.ts'
import { type Host, Machine, NOT_TRIED, type Pod, Site } from './site-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }
/** The timeout for calls that should fail. One that gets through takes a few milliseconds. */
const BRIEFLY = { ms: 300 }
const OUTSIDE = '203.0.113.1'
const NO_OBJECTS = { policies: [], pods: [], namespaces: [] }

describe.skipIf(NOT_TRIED !== '')(`two machines connected only by links${NOT_TRIED}`, () => {
  let site: Site
  let outside: Host
  let ann: Machine, bob: Machine
  let web: Pod, cache: Pod, db: Pod

  const tell = async (objects: Partial<Cluster> = {}): Promise<void> => {
    const cluster = { ...NO_OBJECTS, machines: [ann.facts, bob.facts], ...objects }
    await Promise.all([ann, bob].map(({ daemon }) => daemon.ask('update', cluster)))
  }
  const untilReached = (): Promise<void> =>
    vi.waitFor(async () => {
      for (const { daemon } of [ann, bob])
        expect((await daemon.ask('status')).machines).toMatchObject([{ isReached: true }])
    }, PATIENCE)
  const tellPolicy = (spec: NonNullable<NetworkPolicy['spec']>, pods = [web, cache, db]) =>
    tell({
      policies: [{ metadata: { namespace: 'shop', name: 'only' }, spec }],
      pods: pods.map(({ name, address }) => ({
        metadata: { namespace: 'shop', name, labels: { app: name } },
        spec: { containers: [{ ports: [{ name: 'http', containerPort: 80 }] }] },
        status: { podIP: address },
      })),
    })
  const app = (name: string) => ({ podSelector: { matchLabels: { app: name } } })

  beforeAll(async () => {
    site = new Site()
    outside = site.host()
    ann = new Machine(site, 'ann', '10.42.0.0/24', ['192.168.0.2'])
    bob = new Machine(site, 'bob', '10.42.1.0/29', ['192.168.1.2'])
    await outside.run('ip link set lo up', `ip addr add ${OUTSIDE} dev lo`)
    const wired = [ann, bob].map(async (machine, net) => {
      await machine.host.run(
        `ip link add eth0 up type veth peer name to${net} netns ${outside.namespace}`,
        `ip addr add 192.168.${net}.2/24 dev eth0`,
        `ip route add default via 192.168.${net}.1`,
        'sysctl -w net.ipv4.conf.all.rp_filter=1',
      )
      await outside.run(`ip addr add 192.168.${net}.1/24 dev to${net}`, `ip link set to${net} up`)
      await machine.host.ask('listen', 22)
      await Promise.all([machine.start(), machine.host.ask('listen', 6443)])
    })
    await Promise.all([...wired, outside.ask('listen', 80)])
  })
  afterAll(() => site[Symbol.asyncDispose]())

  it('the CNI configuration is written only once the machine has a pod range', async () => {
    expect((await ann.daemon.ask('status')).trouble).toContain('not heard from Kubernetes')
    await tell({ machines: [bob.facts] })
    expect((await ann.daemon.ask('status')).trouble).toContain('no pod range')
    expect(existsSync(ann.configFolder)).toBe(false)
    await tell()
    expect((await ann.daemon.ask('status')).trouble).toBeUndefined()
    expect(readdirSync(ann.configFolder)).toEqual(['05-mycelium.conflist'])
  })

  it('no pod starts while the policies are not known', async () => {
    await tell({ isPartial: true })
    await expect(ann.addPod('early')).rejects.toThrow('the policies are not known yet')
    await tell()
  })

  it('pods reach each other on any machine without NAT', async () => {
    const portMappings = [{ HostPort: 8080, ContainerPort: 80, Protocol: 'tcp', HostIP: '' }]
    web = await ann.addPod('web', { runtimeConfig: { portMappings } })
    ;[cache, db] = await Promise.all([ann.addPod('cache'), bob.addPod('db')])
    expect([web, cache, db].map(({ address }) => address)).toEqual([
      '10.42.0.2',
      '10.42.0.3',
      '10.42.1.2',
    ])
    await untilReached()
    expect(await web.host.ask('call', cache.address, 80)).toBe(web.address)
    expect(await web.host.ask('call', db.address, 80, { bytes: 20e6 })).toBe(web.address)
    expect(await db.host.ask('call', web.address, 80)).toBe(db.address)
  })

  it('machines reach pods, and pods reach machines and external hosts', async () => {
    expect(await ann.host.ask('call', web.address, 80)).not.toBe('nobody')
    expect(await ann.host.ask('call', db.address, 80)).toBe('10.42.0.1')
    expect(await ann.host.ask('call', db.address, 80, { from: '192.168.0.2' })).toBe('10.42.0.1')
    expect(await web.host.ask('call', '192.168.1.2', 6443)).toBe(web.address)
    expect(await web.host.ask('call', OUTSIDE, 80, { bytes: 1e6 })).toBe('192.168.0.2')
  })

  it('external hosts reach pods only through host ports', async () => {
    expect(await outside.ask('call', '192.168.0.2', 8080)).toBe('192.168.0.1')
    for (const host of [ann.host, web.host, db.host])
      expect(await host.ask('call', '192.168.0.2', 8080)).not.toBe('nobody')
    await outside.run('ip route add 10.42.0.0/16 via 192.168.0.2')
    expect(await outside.ask('call', web.address, 80, BRIEFLY)).toBe('nobody')
  })

  it('external hosts cannot reach a closed port, even through a service', async () => {
    await ann.host.run(
      'nft add table ip api',
      'nft add chain ip api early { type nat hook prerouting priority dstnat ; }',
      'nft add rule ip api early ip daddr 198.51.100.1 dnat to 10.42.1.1', // an external IP
    )
    await outside.run('ip route add 198.51.100.1 via 192.168.0.2')
    for (const address of ['192.168.0.2', '198.51.100.1']) {
      expect(await outside.ask('call', address, 22)).not.toBe('nobody')
      expect(await outside.ask('call', address, 6443, BRIEFLY)).toBe('nobody')
      for (const host of [ann.host, web.host].slice(address === '198.51.100.1' ? 1 : 0))
        expect(await host.ask('call', address, 6443)).not.toBe('nobody')
    }
  })

  it('a service address is translated before policies are applied', async () => {
    await ann.host.run(
      'nft add table ip services',
      'nft add chain ip services early { type nat hook prerouting priority dstnat ; }',
      `nft add rule ip services early ip daddr 10.43.0.7 dnat to ${db.address}`,
    )
    await tellPolicy({ ...app('web'), policyTypes: ['Egress'], egress: [{ to: [app('db')] }] })
    expect(await web.host.ask('call', '10.43.0.7', 80)).toBe(web.address)
    const refused = [cache.address, OUTSIDE].map((to) => web.host.ask('call', to, 80, BRIEFLY))
    expect(await Promise.all(refused)).toEqual(['nobody', 'nobody'])
    expect(await cache.host.ask('call', web.address, 80)).toBe(cache.address)
  })

  it("a policy admits the peers it selects and the pod's own machine", async () => {
    await tellPolicy({ ...app('db'), ingress: [{ from: [app('web')], ports: [{ port: 'http' }] }] })
    expect(await web.host.ask('call', db.address, 80)).toBe(web.address)
    expect(await bob.host.ask('call', db.address, 81)).not.toBe('nobody')
    const refused = [
      web.host.ask('call', db.address, 81, BRIEFLY),
      cache.host.ask('call', db.address, 80, BRIEFLY),
    ]
    expect(await Promise.all(refused)).toEqual(['nobody', 'nobody'])
  })

  /** Returns the number of packets that a pod has received. */
  const arrivals = async ({ host }: Pod): Promise<string | undefined> =>
    /^Ip:(?: \d+){2} (\d+)/m.exec(await host.run('cat /proc/net/snmp'))?.[1]

  it("neither a pod nor a machine can use another's address", async () => {
    await tell()
    await ann.host.run('sysctl -w net.ipv4.conf.all.rp_filter=0')
    await bob.host.run('sysctl -w net.ipv4.conf.all.rp_filter=0')
    await cache.host.run(`ip addr add ${web.address}/32 dev eth0`)
    const before = await arrivals(db)
    await cache.host.ask('call', db.address, 80, { ...BRIEFLY, from: web.address })
    await cache.host.run(`ip addr del ${web.address}/32 dev eth0`)
    // The last message is not a valid batch, so it ends the channel.
    await ann.daemon.ask('tell', bob.facts.node, [
      frameOf('10.42.7.7', db.address),
      Uint8Array.of(1),
    ])
    expect(await arrivals(db)).toBe(before)
    await ann.daemon.ask('tell', bob.facts.node, [
      frameOf(web.address, db.address),
      Uint8Array.of(1),
    ])
    expect(await arrivals(db)).not.toBe(before)
  })

  it('a new pod is isolated until its labels are known', async () => {
    await tellPolicy({ ...app('db'), ingress: [] })
    const late = await bob.addPod('late')
    expect(await web.host.ask('call', late.address, 80, BRIEFLY)).toBe('nobody')
    await tellPolicy({ ...app('db'), ingress: [] }, [web, cache, db, late])
    expect(await web.host.ask('call', late.address, 80)).toBe(web.address)
    await late.host.end() // without DEL
  })

  it('addresses, policies and egress survive a daemon crash', async () => {
    await tellPolicy({ ...app('db'), ingress: [{ from: [app('web')] }] })
    await bob.daemon.end('kill')
    expect(await bob.call('DEL', db)).toMatchObject({ exitCode: 1, code: 11 })
    expect(await db.host.ask('call', OUTSIDE, 80)).toBe('192.168.1.2')
    for (const to of [web.address, '192.168.0.2'])
      // No packet leaves unencrypted.
      await expect(
        bob.host.run(`ip route get ${to} from ${db.address} iif mycp0a2a0102`),
      ).rejects.toThrow('Invalid')
    await bob.start()
    expect(await web.host.ask('call', db.address, 80)).toBe(web.address)
    expect(await cache.host.ask('call', db.address, 80, BRIEFLY)).toBe('nobody')
    expect(await bob.daemon.ask('status')).toMatchObject({ pods: 1 })
    await expect(bob.addPod('early')).rejects.toThrow('not heard from Kubernetes')
    await bob.daemon.ask('setMachines', [bob.facts])
    expect(await web.host.ask('call', db.address, 80, BRIEFLY)).toBe('nobody')
    await bob.daemon.ask('setMachines', [ann.facts, bob.facts])
    expect(await web.host.ask('call', db.address, 80)).toBe(web.address)
    expect(await cache.host.ask('call', db.address, 80, BRIEFLY)).toBe('nobody')
    await tell()
    expect(await bob.call('CHECK', db)).toEqual({ exitCode: 0 })
  })

  it('addresses are allocated in order until the range is exhausted', async () => {
    const pods = await Promise.all(['a', 'b', 'c'].map((name) => bob.addPod(name)))
    expect(pods.map(({ address }) => address).sort()).toEqual([
      '10.42.1.4',
      '10.42.1.5',
      '10.42.1.6',
    ])
    const last = await bob.addPod('d')
    expect(last.address).toBe('10.42.1.3')
    await expect(bob.addPod('e')).rejects.toThrow('all addresses of 10.42.1.0/29 are in use')
    expect(await bob.call('ADD', last)).toMatchObject({ ips: [{ address: '10.42.1.3/32' }] })
    await last.host.run('ip link set eth0 down')
    expect(await bob.call('CHECK', last)).toMatchObject({ exitCode: 1, code: 3 })
    await last.host.end()
    for (const pod of [...pods, last, last])
      expect(await bob.call('DEL', pod)).toEqual({ exitCode: 0 })
    expect(await bob.daemon.ask('status')).toMatchObject({ pods: 1 })
  })

  it('the shim reports its versions, acts as the loopback plugin, and reports errors', async () => {
    expect(await bob.shim({ CNI_COMMAND: 'VERSION' })).toHaveProperty(
      'supportedVersions.2',
      '1.0.0',
    )
    const host = site.host()
    await host.ask('listen', 80)
    const add = { CNI_COMMAND: 'ADD', CNI_NETNS: host.namespace }
    const loopback = await bob.shim(
      { ...add, CNI_IFNAME: 'lo' },
      { type: 'loopback', cniVersion: '0.3.1' },
    )
    expect(loopback).toMatchObject({ exitCode: 0, ips: [{ version: '4' }] })
    expect(await host.ask('call', '127.0.0.1', 80)).toBe('127.0.0.1')
    const answers = await Promise.all([
      bob.shim(add, { cniVersion: '9.0.0' }),
      bob.shim({ ...add, CNI_IFNAME: 'eth0 up' }),
      bob.shim(add, '{'),
      bob.shim(add, { runtimeConfig: { portMappings: [{ hostPort: 70_000, containerPort: 1 }] } }),
      bob.shim(add, ' '.repeat(REQUEST_BYTES_MAX)),
      bob.shim({ ...add, CNI_NETNS: '/no/such sandbox' }),
    ])
    expect(answers.map(({ code }) => code)).toEqual([1, 4, 6, 7, 7, 100])
    expect(await bob.daemon.ask('status')).toMatchObject({ pods: 1 })
  })

  it('externally deleted rules and interfaces are restored', async () => {
    await bob.host.run('nft flush ruleset', 'ip link del mycelium-pods')
    expect(await web.host.ask('call', db.address, 80)).toBe(web.address)
    expect(await db.host.ask('call', OUTSIDE, 80)).toBe('192.168.1.2')
    await bob.daemon.ask('setMachines', [ann.facts, bob.facts]) // waits for the rest of the repair
    expect(await outside.ask('call', '192.168.1.2', 6443, BRIEFLY)).toBe('nobody')
  })

  it('no traffic flows to or from a machine that has left the cluster', async () => {
    await ann.daemon.ask('update', { ...NO_OBJECTS, machines: [ann.facts] })
    expect(await ann.host.run('ip route list table all')).not.toContain('192.168.1.2')
    expect(await db.host.ask('call', web.address, 80, BRIEFLY)).toBe('nobody')
    await bob.daemon.ask('tell', ann.facts.node, [])
  })

  it('remove leaves nothing behind', async () => {
    await bob.daemon.ask('remove')
    const left = ['ip link', 'ip rule', 'ip route list table all', 'nft list ruleset']
    for (const line of left) expect(await bob.host.run(line)).not.toMatch(/myc|10\.42|blackhole/)
    expect([bob.pluginFolder, bob.configFolder].flatMap((one) => readdirSync(one))).toEqual([])
  })

  it("startup fails if one of the machine's networks overlaps the pod range", async () => {
    await bob.daemon.end()
    await bob.host.run('ip addr add 10.42.200.1/24 dev eth0')
    await expect(bob.start()).rejects.toThrow('eth0 has 10.42.200.1')
    await bob.host.run('ip addr del 10.42.200.1/24 dev eth0')
  })

  it('a missing kernel feature is reported, and no pods are accepted', async () => {
    const folder = join(site.folder, 'programs')
    mkdirSync(folder)
    const refusing = '#!/bin/sh\nif grep -q masquerade; then echo No such file >&2; exit 1; fi\n'
    writeFileSync(join(folder, 'nft'), refusing, { mode: 0o755 })
    await bob.daemon.end()
    await bob.start({ PATH: `${folder}:${process.env['PATH']}` })
    await tell()
    expect((await bob.daemon.ask('status')).trouble).toContain('the kernel lacks CONFIG_NFT_MASQ')
    expect(readdirSync(bob.configFolder)).toEqual([])
  })
})

/** Builds a batch of one frame: an empty packet with an experimental protocol number. */
function frameOf(source: string, target: string): Uint8Array {
  const addresses = `${source}.${target}`.split('.').map(Number)
  const head = Buffer.from([0x45, 0, 0, 20, 0, 0, 0, 0, 64, 253, 0, 0, ...addresses])
  let sum = 0
  for (let at = 0; at < head.length; at += 2) sum += head.readUInt16BE(at)
  head.writeUInt16BE(0xffff - (sum % 0xffff), 10)
  return Buffer.concat([Buffer.from(`00000022${'026d7963656c'.repeat(2)}0800`, 'hex'), head])
}
