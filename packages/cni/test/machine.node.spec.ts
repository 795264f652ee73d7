/**
 * Tests the pod network with the rest of a machine: clients, other firewalls, bridges and reboots.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { type Host, Machine, NOT_TRIED, type Pod, Site } from './site-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }

describe.skipIf(NOT_TRIED !== '')(`one machine with pods${NOT_TRIED}`, () => {
  let site: Site
  let ann: Machine
  let outside: Host, container: Host

  const forwarding = async (): Promise<string> =>
    (await ann.host.run('sysctl -n net.ipv4.ip_forward')).trim()
  const open = async (): Promise<void> => {
    await ann.start({}, 'openInNode')
    await ann.daemon.ask('update', {
      machines: [ann.facts],
      policies: [],
      pods: [],
      namespaces: [],
    })
  }
  const wire = async (host: Host, link: string, net: string): Promise<void> => {
    await Promise.all([host.ready, ann.host.ready])
    await host.run(
      `ip link add eth0 up type veth peer name ${link} netns ${ann.host.namespace}`,
      `ip addr add ${net}.2/24 dev eth0`,
      `ip route add default via ${net}.1`,
    )
    await ann.host.run(`ip link set ${link} up`)
  }
  const untilHeard = (host: Host, sender: RegExp): Promise<void> =>
    vi.waitFor(async () => {
      expect((await host.ask('takeSenders')).at(-1)).toMatch(sender)
    }, PATIENCE)

  beforeAll(async () => {
    site = new Site()
    ann = new Machine(site, 'ann', '10.42.0.0/24')
    ;[outside, container] = [site.host(), site.host()]
    await Promise.all([wire(outside, 'eth0', '192.168.0'), wire(container, 'veth0', '172.17.0')])
    await ann.host.run(
      'sysctl -w net.ipv4.ip_forward=0',
      'ip addr add 192.168.0.1/24 dev eth0',
      'ip link add docker0 up type bridge',
      'ip addr add 172.17.0.1/24 dev docker0',
      'ip link set veth0 master docker0',
    )
    await Promise.all([outside, container].map((host) => host.ask('listen', 80)))
    await Promise.all([ann.host.ask('listen', 6443), open()])
  })
  afterAll(() => site[Symbol.asyncDispose]())

  it('a client with a fixed port reaches each pod that has a UDP host port', async () => {
    const portMappings = [{ hostPort: 514, containerPort: 5514, protocol: 'udp' }]
    const add = async (name: string): Promise<Pod> => {
      const pod = await ann.addPod(name, { runtimeConfig: { portMappings } })
      await pod.host.ask('listenUdp', 5514)
      await untilHeard(pod.host, /^192\.168\.0\.2:4000$/)
      return pod
    }
    await ann.host.ask('listenUdp', 514)
    await outside.ask('stream', '192.168.0.1', 514, 4000)
    await untilHeard(ann.host, /:4000$/)
    const first = await add('first')
    const second = await add('second') // before its predecessor is deleted
    for (const pod of [first, second]) await ann.call('DEL', pod)
    await ann.host.ask('takeSenders')
    await untilHeard(ann.host, /:4000$/)
  })

  it("a pod's source port is remapped to avoid the gateway's sockets to a VM", async () => {
    const [vm, pod] = [site.host(), await ann.addPod('sender')]
    await wire(vm, 'mycelium0', '10.77.0')
    await ann.host.run('ip addr add 10.77.0.1/24 dev mycelium0')
    await vm.ask('listenUdp', 53)
    await pod.host.ask('stream', '10.77.0.2', 53, 40_000)
    await untilHeard(vm, /^10\.77\.0\.1:6[1-5]\d{3}$/)
  })

  it('bridged containers keep outbound access and stay unreachable from outside', async () => {
    expect(await container.ask('call', '192.168.0.2', 80)).toBe('172.17.0.2')
    expect(await outside.ask('call', '172.17.0.2', 80, { ms: 300 })).toBe('nobody')
  })

  it('a machine that routes IPv6 keeps routing it', async () => {
    await ann.host.run('sysctl -w net.ipv6.conf.all.forwarding=1')
    for (const [host, link, net] of [
      [outside, 'eth0', 'fd01:'],
      [container, 'docker0', 'fd02:'],
    ] as const) {
      await ann.host.run(`ip addr add ${net}:1/64 dev ${link} nodad`)
      await host.run(`ip addr add ${net}:2/64 dev eth0 nodad`, `ip route add ::/0 via ${net}:1`)
    }
    await container.ask('listen', 81, '::')
    await vi.waitFor(async () => {
      expect(await outside.ask('call', 'fd02::2', 81, { ms: 5_000 })).toBe('fd01::2')
    }, PATIENCE)
  })

  it('a firewall that drops pod traffic is reported until it accepts it', async () => {
    const hooks = ['forward', 'input']
    await ann.host.run(
      'nft add table ip filter',
      ...hooks.flatMap((hook) => [
        `nft add chain filter on-${hook} { type filter hook ${hook} priority 0 ; policy drop ; }`,
        `nft add rule ip filter on-${hook} ct state established,related accept`,
      ]),
    )
    const untilFaults = (faults: readonly object[]): Promise<void> =>
      vi.waitFor(async () => expect(await ann.daemon.ask('faults')).toMatchObject(faults), PATIENCE)
    const faultWith = (message: RegExp, fix: string): object => ({
      name: 'pods-firewall',
      message: expect.stringMatching(message) as unknown,
      fix: expect.stringContaining(fix) as unknown,
    })
    await untilFaults([faultWith(/forwarded .* port 6443 and 10250$/, 'FORWARD -o mycp+')])
    expect((await ann.daemon.ask('status')).trouble).toMatch(/^a firewall, .* To do: /)
    await ann.addPod('all-the-same')
    await ann.host.run('nft add rule ip filter on-forward iifname mycelium-pods accept')
    await untilFaults([faultWith(/drops the cluster's packets/, 'INPUT -i mycelium-pods')])
    await ann.host.run('nft add rule ip filter on-input iifname mycelium-pods accept')
    await untilFaults([])
    await ann.host.run('nft delete table ip filter')
  })

  it('a daemon cleans up after its predecessor without starting the pod network', async () => {
    await ann.daemon.end('kill')
    await ann.start({}, 'removeInNode')
    expect(await forwarding()).toBe('0')
    expect(await ann.host.run('nft list ruleset')).toBe('')
    await ann.daemon.end()
  })

  it('IP forwarding enabled in a later boot is not restricted or disabled', async () => {
    writeFileSync(join(ann.folder, 'forwarding-was-off'), 'another boot', { mode: 0o600 })
    await ann.host.run('sysctl -w net.ipv4.ip_forward=1')
    await open()
    expect(await outside.ask('call', '172.17.0.2', 80)).toBe('192.168.0.2')
    await ann.daemon.ask('remove')
    expect(await forwarding()).toBe('1')
  })
})
