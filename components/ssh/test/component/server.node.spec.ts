/** Tests the protocol and its limits. The node's tests have the real commands behind it. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { promisify } from 'node:util'
import { relay, type RemoteCall, type RemoteCaller } from '@mycelium/component'
import { createSystemClock } from '@mycelium/interface/system'
import { NO_SSH, SshClient } from '@mycelium/test-support/ssh-client'
import { readPublicKey } from '@mycelium/component/ssh-key'
import ssh2, { type ConnectConfig, type ParsedKey } from 'ssh2'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { fingerprintOf, hostKeyOf } from '../../src/component/keys.ts'
import { SshServer } from '../../src/component/server/server.ts'
import {
  ATTEMPTS_MAX,
  LOGIN_BYTES_MAX,
  LOGIN_MS_MAX,
  RELAYS_MAX,
  SESSIONS_MAX,
} from '../../src/constants.ts'

const PATIENCE = { timeout: 60_000 }
const newKey = () => hostKeyOf(randomBytes(32))
const [hostKey, ann, stranger] = [newKey(), newKey(), newKey()]
const closed = (one: NodeJS.EventEmitter) => new Promise((done) => one.on('close', done))
const protocolOf = (client: object) =>
  Reflect.get(client, '_protocol') as Record<
    'session' | 'exec' | 'channelClose',
    (...fields: number[]) => void
  >
const echo = ({ conversation, signal }: RemoteCall) =>
  relay(conversation, new PassThrough(), { signal: signal! })

/** Starts a server at which every command is `command`. */
async function serve(command: (call: RemoteCall) => Promise<unknown> = echo) {
  const known = new Set([ann.fingerprint])
  const clock = { ...createSystemClock() }
  const server = new SshServer({
    ...{ clock, hostKey, logger: { log: () => {} }, audit: { append: () => {} } },
    keys: { has: async (key) => known.has(key), callerOf: async () => ({}) as RemoteCaller },
    callAs: async (_, call) => ({ result: (await command(call)) ?? {} }),
  })
  const sockets: Socket[] = []
  const listener = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket)
    server.accept(socket)
  })
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-ssh-'))
  onTestFinished(() => {
    listener.close()
    server[Symbol.dispose]()
    rmSync(folder, { recursive: true })
  })
  const { address: host, port } = listener.address() as AddressInfo
  return {
    ...{ known, clock, sockets },
    async dial(localAddress = host) {
      const socket = connect({ host, port, localAddress }).on('error', () => {})
      await once(socket, 'data')
      return socket
    },
    async login(config: ConnectConfig = { privateKey: ann.privateKey }) {
      const client = new ssh2.Client().on('error', () => {})
      client.connect({ host, port, username: 'a.b', ...config }).setNoDelay(true)
      await once(client, 'ready')
      return Object.assign(client, { start: () => promisify(client.exec.bind(client))('cat') })
    },
    openssh(keyType = 'ed25519') {
      const knownHosts = `[${host}]:${port} ${hostKey.publicKey}`
      const client = new SshClient(folder, { knownHosts, keyType })
      known.add(fingerprintOf(readPublicKey(readFileSync(`${client.key}.pub`, 'utf8')).bytes))
      return client
    },
  }
}

describe.skipIf(NO_SSH)(`with OpenSSH${NO_SSH}`, () => {
  it.each(['rsa', 'ecdsa'])('takes a key of %s, but no signature with SHA-1', async (type) => {
    const client = (await serve()).openssh(type)
    expect(await client.run('echo hello | ssh a.b@garden cat')).toBe('hello\n')
    expect(await client.run('ssh -o PubkeyAcceptedAlgorithms=ssh-rsa garden')).toContain('denied')
  })

  it('forwards more than a window, also across key exchanges', async () => {
    const line = 'seq 900000 > sent; ssh -o RekeyLimit=1M -W vm:22 garden < sent | cmp - sent'
    expect(await (await serve()).openssh().run(line)).toBe('')
  })

  it('says what it does not support', async () => {
    const client = (await serve()).openssh()
    for (const program of ['scp', 'scp -O'])
      expect(await client.run(`${program} -F config config a.b@garden:`)).toContain('mycelium cp')
    await using agent = createServer((one) => one.destroy()).listen(join(client.folder, 'agent'))
    await once(agent, 'listening')
    expect(await client.run('ssh -A -o IdentityAgent=agent -R 0:./agent a.b@garden cat')).toMatch(
      /remote forwarding is not supported.*agent forwarding is not supported/s,
    )
  })
})

it('refuses a password, an unknown key, and a known key with a wrong signature', async () => {
  const { login } = await serve()
  const key = ssh2.utils.parseKey(stranger.privateKey) as ParsedKey
  key.getPublicSSH = () => readPublicKey(ann.publicKey).bytes
  const authHandler = [{ type: 'publickey', username: 'a', key } as const]
  for (const config of [{ password: 'a' }, { privateKey: stranger.privateKey }, { authHandler }])
    await expect(login(config)).rejects.toThrow('authentication methods failed')
})

it('escapes the lines that it tells a person', async () => {
  const { login } = await serve(async ({ conversation }) => {
    await conversation?.send({ line: 'a\n\u001b[2J' })
  })
  const { stderr } = await (await login()).start()
  expect(String(await once(stderr, 'data'))).toBe('mycelium: a\\u000a\\u001b[2J\n')
})

it('limits the attempts, the bytes and the time before a login', async () => {
  const { login, dial, clock, sockets } = await serve()
  const schedule = vi.spyOn(clock, 'schedule')
  const silent = await dial()
  const [at, expire] = schedule.mock.calls[0]!
  expect(at).toBeLessThanOrEqual(clock.now() + LOGIN_MS_MAX)
  expire()
  await closed(silent)

  const authHandler = vi.fn(() => 'none' as const)
  for (const config of [{ authHandler }, { ...ann, username: 'a'.repeat(LOGIN_BYTES_MAX / 2) }]) {
    sockets.length = 0
    void login(config).catch(() => {})
    await vi.waitFor(() => expect(sockets[0]?.destroyed).toBe(true), PATIENCE)
  }
  expect(authHandler).toHaveBeenCalledTimes(ATTEMPTS_MAX + 1)
})

it('takes from one address the many connections that Compose opens at once', async () => {
  const { dial, sockets } = await serve()
  await Promise.all(Array.from({ length: RELAYS_MAX }, () => dial()))
  expect(sockets.filter(({ destroyed }) => destroyed)).toEqual([])
})

it('closes the oldest stranger to let a person in', async () => {
  const { login, dial, sockets } = await serve()
  await login()
  for (let count = 0; count < 128; count++) await dial(`127.0.0.${2 + count}`)
  await login()
  expect(sockets.flatMap(({ destroyed }, index) => (destroyed ? index : []))).toEqual([1])
})

it('limits the channels, and frees those that end with unread input', async () => {
  const { login } = await serve(async ({ conversation }) => {
    await conversation.send({ type: 'connected' })
    await conversation.receive()
  })
  const client = await login()
  const forward = () => promisify(client.forwardOut.bind(client))('', 0, 'vm', 22)
  for (const open of [forward, client.start, forward]) {
    const most = open === forward ? RELAYS_MAX : SESSIONS_MAX
    const channels = []
    while (channels.length < most) channels.push(await vi.waitFor(open, PATIENCE))
    await expect(open()).rejects.toThrow(`at most ${most} `)
    const input = (index: number) => Buffer.alloc(index < SESSIONS_MAX ? 300_000 : 1)
    await Promise.all(channels.map((one, index) => closed(one.resume().end(input(index)))))
  }
})

it('frees a session that is closed without a command', async () => {
  const client = await (await serve()).login()
  const protocol = protocolOf(client)
  protocol.exec = (id) => protocol.channelClose(id)
  for (let count = 0; count <= SESSIONS_MAX; count++)
    await expect(client.start()).rejects.toThrow('Unable to exec')
})

it('ends a connection that wants its output in tiny packets', async () => {
  const client = await (await serve()).login()
  const protocol = protocolOf(client)
  const open = protocol.session.bind(protocol)
  protocol.session = (id, window) => open(id, window, 1)
  const channel = await client.start()
  channel.end('hello')
  await closed(client)
  expect(channel.readableLength).toBe(0)
})

it('keeps unread input without the packets in which it came', async () => {
  const calls: RemoteCall[] = []
  const client = await (await serve((call) => new Promise(() => calls.push(call)))).login()
  const channel = await client.start()
  channel.write('a')
  await client.start() // its answer shows that the input has arrived
  const bytes = (await calls[0]!.conversation.receive()) as Uint8Array
  expect([...new Uint8Array(bytes.buffer)]).toEqual([97])
})

it('keeps both outputs whole when each has to wait for the window', async () => {
  const size = 3 * 2 ** 20
  const { login } = await serve(async ({ conversation }) => {
    for (const stream of ['stdout', 'stderr']) {
      await conversation.send({ type: 'output', stream })
      await conversation.send(Buffer.alloc(size))
    }
  })
  const channel = await (await login()).start()
  const sizes = [0, 0]
  for (const [index, output] of [channel, channel.stderr].entries())
    output.on('data', (bytes: Buffer) => (sizes[index]! += bytes.length))
  await closed(channel)
  expect(sizes).toEqual([size, size])
})

it('holds a command whose output is unread, and ends it with its key', async () => {
  let sentMebibytes = 0
  const ended = Promise.withResolvers<void>()
  const { login, known } = await serve(async ({ conversation, signal }) => {
    signal?.addEventListener('abort', () => ended.resolve())
    for (; sentMebibytes < 32; sentMebibytes++) await conversation.send(Buffer.alloc(2 ** 20))
  })
  await (await login()).start()
  known.clear()
  await ended.promise
  expect(sentMebibytes).toBeLessThan(8)
})
