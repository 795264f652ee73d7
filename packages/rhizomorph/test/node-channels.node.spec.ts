import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { LinkSocket } from '../src/link-socket.ts'
import { bulkChannelCases } from '@mycelium/interface/testing'
import { describe, expect, it, vi } from 'vitest'
import { encodeHello, type Introduction } from '../src/channel-wire.ts'
import { TOKEN_MS } from '../src/core/introductions.ts'
import { decodeAnswer, encodeRequest } from '../src/introduction-wire.ts'
import { encodeLinkProof, exporterOf, type LinkPurpose, macOf } from '../src/link-proof.ts'
import { certifyNodeKey } from '../src/self-signed-certificate.ts'
import { dialTls } from '../src/tls-sockets.ts'
import { MemberNet, type NetMember } from '../src/testing/member-net.ts'
import { createNet, exchange, INIT, type Net, open, setupOver, until } from './member-harness.ts'

describe('a channel between members satisfies the contract', () => {
  for (const { name, run } of bulkChannelCases) {
    it(name, () => run(async () => await setupOver(await createNet(1))))
  }
})

describe('createNodeChannels', () => {
  it('records a peer that keeps giving tokens for an address that fails', async () => {
    const world = await createNet(0)
    const { net, acceptor } = world
    const { port } = acceptor.channels
    acceptor.hosts = ['127.0.66.1']
    const accepted = acceptor.channels.accept('test/')[Symbol.asyncIterator]().next()
    const attempt = () => world.opener.channels.open(acceptor.node, 'test/channel')
    for (const ms of [0, 10_000]) {
      net.clock.jump(ms)
      await expect(attempt()).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
    }
    const addresses = [`127.0.66.1:${port}`]
    expect(net.failures.lasting).toEqual([{ node: acceptor.node, port, addresses }])
    acceptor.hosts = ['127.0.66.1', '127.0.0.1']
    await Promise.all([attempt(), accepted])
    expect(net.failures.lasting).toEqual([])
  })

  it('opens a link to each address of its peer, and continues on those that remain', async () => {
    const world = await createNet(3)
    const { near, far } = await open(world)
    await until(() => near.links().length === 3)
    const hosts = near.links().map(({ name }) => name.replace(/:\d+$/, ''))
    expect(hosts).toEqual(world.acceptor.hosts)
    const suspended: unknown[] = []
    near.addEventListener('suspended', (event) => suspended.push(event))
    world.cables[0]?.cut()
    world.cables[2]?.cut()
    await until(() => near.links().length === 1)
    await exchange(near, far)
    expect(suspended).toEqual([])
    await until(() => near.failedPaths().length === 2)
    const [first = '', , third = ''] = hosts
    expect(near.failedPaths()).toMatchObject([
      { path: 0, name: expect.stringContaining(first) as string, why: /./ },
      { path: 2, name: expect.stringContaining(third) as string, why: /./ },
    ])
  })

  it('opens 16 links if allowed, and continues on the last one left', async () => {
    const world = await createNet(16, { linksMax: 16 })
    const { near, far } = await open(world)
    await until(() => near.links().length === 16)
    await exchange(near, far)
    for (const cable of world.cables.slice(1)) cable.cut()
    await until(() => near.links().length === 1)
    await exchange(far, near)
  })

  it('opens several links over one path to reach linksMin', async () => {
    const { near, far } = await open(await createNet(2, { linksMin: 5, linksMax: 5 }))
    await until(() => near.links().length === 5)
    await exchange(near, far)
  })

  it('opens a link from each local address', async () => {
    const localAddresses = ['127.0.0.201', '127.0.0.202']
    const world = await createNet(0, { localAddresses: () => localAddresses })
    const { near, far } = await open(world)
    await until(() => near.links().length === 2)
    const names = near.links().map(({ name }) => name.replace(/:\d+$/, ''))
    expect(names.sort()).toEqual(localAddresses.map((address) => `${address} > 127.0.0.1`))
    await exchange(near, far)
  })

  it('loses only the affected link when bits are corrupted in transit', async () => {
    const world = await createNet(2)
    const { near, far } = await open(world)
    await until(() => near.links().length === 2)
    world.cables[0]?.spoil()
    await exchange(near, far)
  })

  it('reconnects a link while the fabric is down', async () => {
    const world = await createNet(1)
    const { net, opener, acceptor, cables } = world
    const { near, far } = await open(world)
    net.wires.disconnect(opener.node, acceptor.node)
    cables[0]?.cut()
    await until(() => near.state === 'suspended')
    cables[0]?.mend()
    await until(() => near.state === 'open')
    await exchange(near, far)
  })

  it('follows its peer to another address', async () => {
    const world = await createNet(2)
    const [before = '', after = ''] = world.acceptor.hosts
    world.acceptor.hosts = [before]
    const { near, far } = await open(world)
    world.acceptor.hosts = [after]
    world.cables[0]?.cut()
    await until(() => near.links().some(({ name }) => name.startsWith(after)))
    await exchange(near, far)
  })

  it('relays through a third node, with and without a direct link', async () => {
    const world = await createNet(2)
    const { net, opener, acceptor, relay, cables } = world
    const [before = '', after = ''] = acceptor.hosts
    acceptor.hosts = [before]
    opener.relays = [relay.node, acceptor.node]
    const { near, far } = await open(world)
    await until(() => near.links().length === 2)
    // This keeps the opener from learning the new address.
    net.wires.disconnect(opener.node, acceptor.node)
    acceptor.hosts = [after]
    cables[0]?.cut()
    await until(() => near.links()[0]?.name === `through ${relay.node}`)
    await exchange(near, far)
    cables[0]?.mend()
    await until(() => near.links().length === 2)
    await relay.channels.stop()
    await exchange(far, near)
    expect(near.state).toBe('open')
  })

  it('reveals no plaintext to a relaying node', async () => {
    const world = await createNet(0)
    const { opener, acceptor, relay } = world
    const [host, port] = ['127.0.0.203', acceptor.channels.port ?? 0]
    const seen: Buffer[] = []
    // Record everything that the relay forwards, as the relay sees it.
    const listener = createServer((near) => {
      const far = connect(port, '127.0.0.1')
      near.on('data', (chunk: Buffer) => seen.push(chunk))
      for (const socket of [near, far]) socket.on('error', () => {})
      near.pipe(far).pipe(near)
    }).listen(port, host)
    await once(listener, 'listening')
    acceptor.hosts = [host]
    opener.relays = [relay.node]
    const accepted = acceptor.channels.accept('test/')[Symbol.asyncIterator]()
    const link = `through ${relay.node}`
    const near = await opener.channels.open(acceptor.node, 'test/secret', { link })
    const { value: far } = await accepted.next()
    const secret = Buffer.from('nobody else may read this')
    const messages = far?.receive()[Symbol.asyncIterator]()
    await near.send(Buffer.concat(Array.from({ length: 1_000 }, () => secret)))
    expect(Buffer.from((await messages?.next())?.value?.bytes ?? []).includes(secret)).toBe(true)
    const all = Buffer.concat(seen)
    expect(all.byteLength).toBeGreaterThan(1_000 * secret.byteLength)
    for (const word of [secret, 'test/secret', opener.node]) expect(all.includes(word)).toBe(false)
    near.abort(new Error('seen enough'))
    listener.close()
  })

  it('uses a single path on request', async () => {
    const world = await createNet(2)
    const { near: all } = await open(world)
    await until(() => all.links().length === 2)
    const link = all.links()[1]?.name ?? ''
    const { opener, acceptor } = world
    const one = await opener.channels.open(acceptor.node, 'test/one', { link })
    expect(one.links().map(({ name }) => name)).toEqual([link])
    const none = opener.channels.open(acceptor.node, 'test/one', { link: 'none' })
    await expect(none).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
  })

  it('opens channels to its own node', async () => {
    const { opener } = await createNet(0)
    const accepted = opener.channels.accept('test/')[Symbol.asyncIterator]()
    const near = await opener.channels.open(opener.node, 'test/self')
    const next = await accepted.next()
    if (next.done === true) throw new Error('no channel was accepted')
    await exchange(near, next.value)
  })

  it('refuses a peer that lost its authorization, and closes its channels', async () => {
    const world = await createNet(0)
    const { net, opener, acceptor, relay } = world
    const { near, far } = await open(world)
    net.outcasts.add(opener.node)
    acceptor.channels.drop(opener.node, new Error('it was revoked'))
    expect(far.state).toBe('closed')
    await until(() => near.state === 'closed')
    await expect(opener.channels.open(acceptor.node, 'test/x')).rejects.toMatchObject({
      code: 'ERR_BULK_REFUSED',
      cause: { remoteCode: 'ERR_RHIZOMORPH_NOT_ALLOWED' },
    })
    net.outcasts.add(relay.node)
    await expect(opener.channels.open(relay.node, 'test/x')).rejects.toMatchObject({
      code: 'ERR_BULK_REFUSED',
    })
  })

  it('rechecks the authorization of its peers, since certificates expire', async () => {
    const world = await createNet(0)
    const { near, far } = await open(world)
    world.net.outcasts.add(world.opener.node)
    world.net.clock.jump(6_000)
    await until(() => near.state === 'closed' && far.state === 'closed')
  })

  it('rechecks it also if it only opens channels, and so was never started', async () => {
    await using net = new MemberNet([INIT, INIT])
    const [opener, acceptor] = net.members as [NetMember, NetMember]
    await acceptor.channels.start()
    // The second channel comes after a time without any.
    for (let round = 0; round < 2; round++) {
      const listening = new AbortController()
      void acceptor.channels
        .accept('test/', listening)
        [Symbol.asyncIterator]()
        .next()
        .catch(() => {})
      const near = await opener.channels.open(acceptor.node, 'test/channel')
      net.outcasts.add(acceptor.node)
      net.clock.jump(6_000)
      await vi.waitFor(() => expect(near.state).toBe('closed'), 10_000)
      net.outcasts.clear()
      listening.abort()
      net.clock.jump(6_000)
    }
    expect(opener.channels.port).toBeUndefined()
  })

  it('refuses without a listener, is unreachable without the fabric or an address', async () => {
    const { net, opener, acceptor } = await createNet(0)
    const asked = async (): Promise<unknown> => await opener.channels.open(acceptor.node, 'test/x')
    await expect(asked()).rejects.toMatchObject({
      code: 'ERR_BULK_REFUSED',
      cause: { remoteCode: 'ERR_RHIZOMORPH_NO_LISTENER' },
    })
    acceptor.channels.accept('test/')
    acceptor.hosts = []
    await expect(asked()).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
    net.wires.disconnect(opener.node, acceptor.node)
    await expect(asked()).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
  })

  it('refuses invalid limits', () => {
    expect(() => new MemberNet([{ linksMax: 17 }])).toThrow(RangeError)
    expect(() => new MemberNet([{ linksMin: 5 }])).toThrow(RangeError)
    expect(() => new MemberNet([{ linksMax: 0 }])).toThrow(RangeError)
    expect(() => certifyNodeKey('node', new Uint8Array(31))).toThrow(RangeError)
    expect(() => certifyNodeKey('', new Uint8Array(32))).toThrow(RangeError)
  })
})

const nothing = { delivered: 0, consumedBytes: 0 }
const HELLO = {
  type: 'hello',
  ...{ path: 0, attempt: 1, fresh: true },
  ...{ state: { control: nothing, bulk: nothing, ended: false } },
  ...{ messageBytesMax: 1_000, bufferBytesMax: 100_000 },
} as const

describe('a connection that does not authenticate is closed', () => {
  interface Attempt {
    /**
     * The member that connects.
     * @default the opener
     */
    readonly as?: 'opener' | 'relay'
    readonly purpose?: LinkPurpose
    readonly secret?: (token: Uint8Array) => Uint8Array
    /** The bytes to send instead of a proof. */
    readonly bytes?: Uint8Array
    /** The delay between the introduction and the connection. */
    readonly waitMs?: number
    readonly exporter?: Uint8Array
    /** The number of connections made with the same token. */
    readonly times?: number
    /**
     * The hello to send after the proof.
     * @default a frame that cannot start a session
     */
    readonly hello?: (session: Uint8Array) => Partial<Introduction>
  }

  /** Gets a token as the opener and connects as `as`. Resolves when the last one was closed. */
  async function connect(world: Net, attempt: Attempt): Promise<void> {
    const { as = 'opener', purpose = 'introduce', secret = (token) => token } = attempt
    const { net, acceptor } = world
    const session = randomBytes(16)
    acceptor.channels.accept('test/')
    const request = encodeRequest({ op: 'open', session, purpose: 'test/x' })
    const answer = await net.wires.transports[0]?.request(acceptor.node, request)
    const { token = new Uint8Array(32), port } = decodeAnswer(answer ?? new Uint8Array())
    net.clock.jump(attempt.waitMs ?? 0)
    const { node: from, seed } = world[as]
    let socket: LinkSocket | undefined
    for (let time = 0; time < (attempt.times ?? 1); time++) {
      socket = await dialTls(
        { host: '127.0.0.1', port },
        certifyNodeKey(as, seed),
        () => {},
        AbortSignal.timeout(10_000),
      )
      const exporter = attempt.exporter ?? exporterOf(socket)
      const ends = { from, to: acceptor.node }
      const mac = macOf(secret(token), { purpose, id: session }, ends, exporter)
      socket.write(attempt.bytes ?? encodeLinkProof({ purpose, id: session, mac }))
      // An accepted link is closed only after this next frame.
      const said = { ...ends, sessionId: session, purpose: 'test/x', ...attempt.hello?.(session) }
      if (attempt.hello) socket.write(encodeHello(HELLO, said))
      else if (attempt.bytes === undefined) socket.write(Buffer.alloc(8))
    }
    socket?.on('error', () => {}) // It does not matter how the socket closes.
    if (socket !== undefined && !socket.closed) await once(socket.resume(), 'close')
  }

  it.each<[string, Attempt]>([
    ['a wrong secret', { secret: () => randomBytes(32) }],
    ['another node', { as: 'relay' }],
    ['a token for another use', { purpose: 'relay' }],
    ['a session that there is not', { purpose: 'resume' }],
    ['after 10 s', { waitMs: TOKEN_MS + 1 }],
    ['of another connection', { exporter: randomBytes(32) }],
    ['noise', { bytes: randomBytes(56) }],
    ['spent already', { times: 2 }],
    ['then speaks for another purpose', { hello: () => ({ purpose: 'test/y' }) }],
    ['then speaks of another session', { hello: () => ({ sessionId: randomBytes(16) }) }],
    ['then speaks for another node', { hello: () => ({ from: 'relay' }) }],
  ])('%s', async (_, attempt) => {
    const world = await createNet(0)
    await connect(world, attempt)
    expect(world.acceptor.channels.channels).toEqual([])
  })
})
