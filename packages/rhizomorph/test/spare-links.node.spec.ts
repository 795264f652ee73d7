import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { decodeRequest, encodeRequest } from '../src/introduction-wire.ts'
import type { LinkedChannel } from '../src/linked-channel.ts'
import { spareAmong } from '../src/spare-addresses.ts'
import { MemberNet } from '../src/testing/member-net.ts'
import { createNet, exchange, INIT, open, until } from './member-harness.ts'

/** Returns the share of the traffic that each link gets, in the order of the paths. */
const sharesOf = (channel: LinkedChannel): number[] =>
  channel
    .links()
    .toSorted((one, other) => one.path - other.path)
    .map(({ share }) => share)

describe('spare links', () => {
  it('are idle at both ends, take over from a wired link, and yield when it is back', async () => {
    const world = await createNet(2, { linksMax: 1 })
    world.acceptor.spare = world.acceptor.hosts.slice(0, 1)
    const ends = await open(world)
    const [near, far] = [ends.near, ends.far as LinkedChannel]
    const have = (count: number) => () => [near, far].every((end) => end.links().length === count)
    await until(have(2))
    expect([near, far].map(sharesOf).join(' ')).toBe('1,0 1,0')
    expect(near.links().find(({ share }) => share === 1)?.name).toContain(world.acceptor.hosts[1])
    world.cables[1]?.cut()
    await until(have(1))
    await exchange(near, far)
    world.cables[1]?.mend()
    await until(have(2))
    expect([near, far].map(sharesOf).join(' ')).toBe('1,0 1,0')
  })

  it('share the traffic with a relay if there is no wired link', async () => {
    const world = await createNet(1)
    world.acceptor.spare = world.acceptor.hosts
    world.opener.relays = [world.relay.node]
    const { near } = await open(world)
    await until(() => near.links().length === 2)
    expect(sharesOf(near)).not.toContain(0)
  })

  it("count the opener's end too", async () => {
    const world = await createNet(2)
    world.opener.spare = ['127.0.0.1']
    world.acceptor.spare = world.acceptor.hosts.slice(1)
    const { near } = await open(world)
    await until(() => near.links().length === 2)
    expect(sharesOf(near)).toEqual([1, 0])
  })

  it('are ordinary links for a peer of an earlier release', async () => {
    await using net = new MemberNet([INIT, INIT])
    const [[opener, acceptor], transport] = [net.members, net.wires.transports[1]]
    if (!opener || !acceptor || !transport) throw new Error('a member is missing')
    const handle = transport.handle.bind(transport)
    transport.handle = (handler) =>
      handle((from, message, options) =>
        handler(from, encodeRequest({ ...decodeRequest(message), version: 3 } as never), options),
      )
    await net.start()
    acceptor.spare = [(await net.wireTo(acceptor)).host]
    acceptor.hosts = [(await net.wireTo(acceptor)).host, ...acceptor.spare]
    const { near, far } = await open({ opener, acceptor })
    await until(() => near.links().length === 2)
    expect(sharesOf(near)).not.toContain(0)
    await exchange(near, far)
  })
})

describe('spareAmong', () => {
  it('knows radios, and follows bridges, bonds and VLANs down to a card', () => {
    const folder = mkdtempSync(join(tmpdir(), 'sysfs-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const interfaces: Record<string, Record<string, string>> = {
      eth0: { device: '' },
      wlan0: { device: '', uevent: 'DEVTYPE=wlan\nINTERFACE=wlan0\n' },
      wg0: { type: '65534\n' },
      veth1: {},
      bond0: { lower_eth0: '' },
      vmbr0: { bridge: '', lower_veth1: '', lower_bond0: '' },
      'vmbr0.5': { lower_vmbr0: '' },
      docker0: { bridge: '', lower_veth1: '' },
    }
    for (const [name, files] of Object.entries(interfaces)) {
      mkdirSync(join(folder, name))
      for (const [file, text] of Object.entries({ type: '1\n', uevent: '', ...files }))
        writeFileSync(join(folder, name, file), text)
    }
    const names = [...Object.keys(interfaces), 'wlan0:1', 'unknown0']
    const addresses = Object.fromEntries(names.map((name) => [name, [{ address: name }]]))
    const spare = spareAmong([...names, 'example.com'], { addresses, folder })
    expect(spare).toEqual(['wlan0', 'wg0', 'docker0', 'wlan0:1'])
  })

  const MOUNT = 'mount -t sysfs none /sys && ip tuntap add tun0 mode tun'
  const canCreate = spawnSync('unshare', ['-nm', 'sh', '-c', MOUNT]).status === 0
  it.skipIf(!canCreate)("reads the kernel's own interfaces (needs root and iproute2)", () => {
    const script = `${MOUNT} && ip tuntap add tap0 mode tap && ip link add docker0 type bridge &&
      ip link add veth0 type veth peer name veth1 && ip link set veth1 master docker0 && exec "$@"`
    const program = `
      import { spareAmong } from '${new URL('../src/spare-addresses.ts', import.meta.url).href}'
      const names = ['lo', 'veth0', 'tun0', 'tap0', 'docker0']
      const addresses = Object.fromEntries(names.map((name) => [name, [{ address: name }]]))
      console.log(spareAmong(names, { addresses, folder: '/sys/class/net' }).join())`
    const node = [process.execPath, '--input-type=module', '--eval', program]
    const said = execFileSync('unshare', ['-nm', 'sh', '-c', script, 'sh', ...node])
    expect(said.toString()).toBe('tun0,tap0,docker0\n')
  })
})
