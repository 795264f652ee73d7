import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { withClock } from '@mycelium/interface/system'
import { expect, it, vi } from 'vitest'
import { Relays } from '../../../src/component/lan/relays.ts'

const address = '127.0.0.1'

it('a UDP port in use is reported, and is relayed to the guest once it is free', async () => {
  await using guest = createSocket('udp4', (message, from) =>
    guest.send(message, from.port, address),
  )
  await using client = createSocket('udp4')
  await using other = createSocket('udp4')
  for (const one of [guest, client, other]) await once(one.bind(0, address), 'listening')
  const own = other.address().port
  const to = { host: address, port: guest.address().port }
  using relays = new Relays(withClock({}).clock)
  const problem = async (): Promise<string | undefined> => {
    await relays.set([{ vm: 'dns', protocol: 'udp', address, own, to }])
    return relays.problems.get('dns')
  }
  expect(await problem()).toBe(`${address}:${own}/udp is not open: another program has this port`)
  other.close()
  await vi.waitUntil(async () => (await problem()) === undefined, { timeout: 60_000 })
  client.send('hello', own, address)
  expect(await once(client, 'message')).toMatchObject([Buffer.from('hello'), { port: own }])
})
