/** Runs the real WireGuard. The LAN is a TAP interface without an address, with one device. */
import { readFileSync } from 'node:fs'
import type { StateService } from '@mycelium/component'
import { framesIn, openTap } from '@mycelium/gateway'
import { prepareWireGuardProgram } from '@mycelium/images'
import { createSystemClock } from '@mycelium/interface/system'
import { vmSubnetsIn } from '@mycelium/lan'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createKeyPair } from '../../src/key-pair.ts'
import { WireGuardServer } from '../../src/wireguard-server.ts'
import { createVpnNetwork, VPN_ADDRESS, VPN_MAC } from './vpn-kit.ts'

const DEVICE = '192.0.2.20'
const WAIT = { timeout: 60_000 }
const ARP = 0x08_06

/** Returns the link of a new LAN, on which a device with this key runs WireGuard. */
async function openLan(privateKey: string) {
  const tap = openTap({ name: 'mycelium-t%d' })
  onTestFinished(() => tap.close())
  const { command } = await prepareWireGuardProgram({ renew: false })
  const init = { command, privateKey, subnet: '10.76.0.0/24' }
  const device = new WireGuardServer(createSystemClock(), init)
  onTestFinished(() => device[Symbol.asyncDispose]())
  await device.start(DEVICE, (frames) => {
    for (const frame of framesIn(frames)) frame.set(Buffer.from(VPN_MAC.replaceAll(':', ''), 'hex'))
    tap.send(frames)
  })
  const receive = (frames: Uint8Array): void => {
    for (const frame of framesIn(frames)) {
      const answer = answerArp(Buffer.from(frame))
      if (answer) tap.send(Buffer.concat([Buffer.of(0, 0, 0, answer.length), answer]))
    }
    device.send(frames)
  }
  tap.receive(receive, () => {})
  const mac = readFileSync(`/sys/class/net/${tap.name}/address`, 'utf8').trim()
  return { device, link: { name: tap.name, mac, address: '192.0.2.1/24' } }
}

/** Answers a request for the device's address, because its interface has ARP switched off. */
function answerArp(frame: Buffer): Buffer | undefined {
  const [sender, wanted] = [frame.subarray(22, 32), frame.subarray(38, 42)]
  if (frame.readUInt16BE(12) !== ARP || wanted.join('.') !== DEVICE) return undefined
  const mac = Buffer.of(2, 0, 0, 0, 0, 1)
  const head = [sender.subarray(0, 6), mac, frame.subarray(12, 20), Buffer.of(0, 2)]
  return Buffer.concat([...head, mac, wanted, sender])
}

it.skipIf(process.geteuid?.() !== 0)(
  'a full node that joined later takes over from a dead holder, and calls the device',
  async () => {
    const clock = createSystemClock()
    const { site, network, one } = await createVpnNetwork(clock, ['full'])
    onTestFinished(() => network[Symbol.asyncDispose]())
    const { privateKey, publicKey } = createKeyPair()
    const { device, link } = await openLan(privateKey)
    const { directory } = await one.contextWith<StateService>(['state'])
    await vi.waitUntil(() => vmSubnetsIn(directory).length > 0, WAIT)
    site.link = link
    site.gateways.add(one.id)
    expect(await one.call('vpn.enable', { endpoint: VPN_ADDRESS })).toMatchObject({
      holder: one.id,
    })
    await one.call('person.add', { name: 'ann', grants: ['default=use'] })
    const added = await one.call('vpn.add', { person: 'ann', device: 'phone', publicKey })
    const server = { publicKey: (added as { serverKey: string }).serverKey, address: '10.77.0.2' }
    const late = await network.add('full')
    site.gateways.add(late.id)
    await device.setPeers([{ ...server, calledAt: `${VPN_ADDRESS}:51820` }])
    const seen = { devices: [{ endpoint: `${DEVICE}:51820` }] }
    await vi.waitFor(async () => expect(await late.call('vpn.list')).toMatchObject(seen), WAIT)

    await one.kill()
    // The device forgets where the server is, so only the new holder can begin a handshake.
    await device.setPeers([])
    await device.setPeers([server])
    await vi.waitFor(async () => expect(await device.handshakes()).toHaveLength(1), WAIT)
    expect(site.holder).toBe(late.id)
  },
)
