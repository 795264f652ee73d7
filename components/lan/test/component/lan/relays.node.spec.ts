import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { withClock } from '@mycelium/interface/system'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Relays, STREAM } from '../../../src/component/lan/relays.ts'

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

describe('a relayed TCP connection', () => {
  const RESET = { code: 'ECONNRESET' }

  async function connectThroughRelay() {
    const [server, spare] = [createServer(STREAM), createServer()]
    for (const one of [server, spare]) await once(one.listen(0, address), 'listening')
    const [port = 0, own = 0] = [server, spare].map((one) => (one.address() as AddressInfo).port)
    await once(spare.close(), 'close')
    const relays = new Relays(withClock({}).clock)
    const dial = (): Socket => connect({ host: address, port, ...STREAM })
    await relays.set([{ vm: 'db', protocol: 'tcp', address, own, to: undefined, dial }])
    const client = connect({ host: address, port: own, ...STREAM })
    const [guest] = (await once(server, 'connection')) as [Socket]
    onTestFinished(() => {
      for (const socket of [client, guest]) socket.destroy()
      relays[Symbol.dispose]()
      server.close()
    })
    return { relays, client, guest }
  }

  it.each([
    ['guest', 'client'],
    ['client', 'guest'],
  ] as const)('that the %s resets does not look complete to the %s', async (from, to) => {
    const ends = await connectThroughRelay()
    ends[from].write('part')
    await once(ends[to], 'data')
    ends[from].resetAndDestroy()
    await expect(once(ends[to], 'end')).rejects.toMatchObject(RESET)
  })

  it('is reset at both ends when its port is withdrawn', async () => {
    const { relays, client, guest } = await connectThroughRelay()
    client.write('part')
    await once(guest, 'data')
    const ends = Promise.allSettled([client, guest].map((one) => once(one.resume(), 'end')))
    await relays.set([])
    expect(await ends).toMatchObject([{ reason: RESET }, { reason: RESET }])
  })

  it('carries the response after the client has closed its half', async () => {
    const { client, guest } = await connectThroughRelay()
    client.end('question')
    await once(guest.resume(), 'end')
    guest.end('answer')
    expect(await text(client)).toBe('answer')
  })
})
