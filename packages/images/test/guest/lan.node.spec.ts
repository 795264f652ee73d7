/** Tests guest/lan.c against dnsmasq, in network namespaces that lead nowhere. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'

const CONTAINER = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
const canContain =
  spawnSync('unshare', [...CONTAINER, 'sh', '-c', 'ip -V && dnsmasq -v && nft -v']).status === 0
const why = canContain ? '' : ' (not tried: it needs root, iproute2, nftables and dnsmasq)'
const ROUTES_SETTING = '/proc/sys/net/ipv6/conf/CARD/accept_ra_rt_info_max_plen'
const NO_ROUTES = existsSync(ROUTES_SETTING.replace('CARD', 'lo'))
  ? ''
  : ' (not tried: this kernel lacks CONFIG_IPV6_ROUTE_INFO)'

/**
 * The server first leases an address that its own machine has. Then a client on the LAN connects
 * through the gateway to a published port, whose container is gone.
 */
const SCRIPT = `
mount -t tmpfs none /run
ip netns add guest
ip link add lan up type veth peer name eth1 address 02:00:00:00:00:01 netns guest
ip addr add 10.9.0.1/24 dev lan
ip link set lo up
ip addr add 10.9.0.50/32 dev lo
dnsmasq --no-daemon --conf-file=/dev/null --port=0 --interface=lan --no-ping --dhcp-broadcast \\
  --dhcp-range=10.9.0.60,10.9.0.60 --dhcp-host=02:00:00:00:00:01,10.9.0.50 \\
  --dhcp-leasefile=/run/leases 2>/run/log &
ip link add gateway up type veth peer name eth0 netns guest
ip addr add 10.77.0.1/24 dev gateway
ip netns exec guest sh -ec 'ip link set lo up; ip link set eth0 up
  ip addr add 10.77.0.2/24 dev eth0; ip route add default via 10.77.0.1
  ip link add docker0 up type veth peer name gone; ip link set gone up
  ip addr add 172.17.0.1/16 dev docker0; sysctl -q net.ipv4.ip_forward=1
  nft "add table ip engine; add chain ip engine ports { type nat hook prerouting priority -100; }
    add rule ip engine ports tcp dport 80 dnat to 172.17.0.2"'
ip netns exec guest "$0" 10.77.0.2 | timeout 60 sed '/has 10.9.0.60/q'
ip -n guest -4 -brief addr show eth1
echo routes $(ip netns exec guest cat ${ROUTES_SETTING.replace('CARD', 'eth1')})
nft 'add table ip seen; add chain ip seen in { type filter hook prerouting priority -300; }
  add rule ip seen in iifname lan ip saddr 10.77.0.2 counter'
ip route add 10.77.0.2 dev gateway src 10.9.0.1
LC_ALL=C timeout 30 bash -c ': < /dev/tcp/10.77.0.2/80' 2>&1 || nft list table ip seen
cat /run/log`

describe.skipIf(why)(`a guest's card on the LAN${why}`, () => {
  let said = ''

  beforeAll(async () => {
    const [run, folder] = [promisify(execFile), mkdtempSync(join(tmpdir(), 'lan-'))]
    const program = join(folder, 'join-lan')
    const sources = ['../programs/join-lan.c', '../../guest/lan.c']
    const paths = sources.map((path) => join(import.meta.dirname, path))
    await run('gcc', ['-std=gnu17', '-Wall', '-Wextra', '-Werror', '-o', program, ...paths])
    said = (await run('unshare', [...CONTAINER, 'sh', '-ec', SCRIPT, program])).stdout
    return () => rmSync(folder, { recursive: true })
  }, 120_000)

  it('declines an address that another machine has, and takes the next', () => {
    expect(said).toContain('DHCPDECLINE(lan) 10.9.0.50')
    expect(said).toMatch(/^eth1\S* +UP +10\.9\.0\.60\/24 *$/m)
  })

  it("sends no error from the guest's internal address", () => {
    expect(said).toContain('No route to host')
    expect(said).toContain('ip saddr 10.77.0.2 counter packets 0 ')
  })

  it.skipIf(NO_ROUTES)(`accepts the routes of Thread border routers${NO_ROUTES}`, () => {
    expect(said).toContain('routes 64')
  })
})
