/** Tries each thing that a token must not allow, on a store that the test has opened. */
import { createPrivateKey, createPublicKey, hkdfSync, scryptSync } from 'node:crypto'
import { X509Certificate } from 'node:crypto'
import { buildCertificate } from '@mycelium/identity/x509'
import type { KeyRange, NodeId } from '@mycelium/interface'
import { decodeLeaseEntry, type LeaseRequest, tokenWith } from '@mycelium/lease/core'
import { certifyNodeKey, createTlsChannels } from '@mycelium/rhizomorph'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { connectStore, type PrimaryRequest } from '../../../src/index.ts'
import { encodeLeaseMessage, type LeaseMessage } from '../../../src/leases/lease-wire.ts'
import type { LinkFrame } from '../../../src/standalone/links/link-wire.ts'
import { deriveMemberKeys } from '../../../src/standalone/links/member-keys.ts'
import { LINK_PURPOSE } from '../../../src/standalone/links/member-links.ts'
import { parseAddress } from '../../../src/standalone/store-config.ts'
import { decodeToken, encodeToken, subjectOf } from '../../../src/standalone/links/token.ts'
import { PATIENT } from '../../node-kit.ts'
import { rawChannels, rawClient } from '../raw-client.ts'
import { createStoreKit, SECRET } from '../store-kit.ts'

const OTHER_SECRET = '0d6a4f91c27be835a1f04c9d7e3b6258'
const RECORD = Uint8Array.of(1, 2, 3)

async function scene() {
  const kit = await createStoreKit(1)
  const log = vi.fn<(level: string, message: string, fields?: object) => void>()
  const store = await kit.open(0, { logger: { log } })
  await store.ready()
  const target = { member: store.self, token: await store.createToken() }
  /** Sends frames over a new link, and returns why the member has ended it. */
  const denialOf = async (frames: (self: NodeId) => Omit<LinkFrame, 'id'>[]): Promise<unknown> => {
    const { self, link, ended } = await rawClient(target)
    for (const frame of frames(self)) link.send({ ...frame, id: 1 })
    await ended
    const fields = log.mock.calls.map(([, , one]) => one as { client?: string; why?: string })
    return fields.find((one) => one?.client === self)?.why
  }
  return { kit, store, target, denialOf }
}

function leaseFrame(message: LeaseMessage): Omit<LinkFrame, 'id'> {
  return { kind: 'message', transport: 'primary-leases', payload: encodeLeaseMessage(message) }
}

function leaseFrames(request: LeaseRequest): Omit<LinkFrame, 'id'>[] {
  const hello = leaseFrame({ type: 'hello', link: 7, beat: 1 })
  return [hello, leaseFrame({ type: 'client', link: 7, frame: { id: 1, request } })]
}

describe('connectStore refuses', () => {
  const members = ['127.0.0.1:1']

  it("the members' secret, and does not quote it", async () => {
    const error: unknown = await connectStore({ members, token: SECRET }).catch((e: unknown) => e)
    expect(error).toBeInstanceOf(TypeError)
    expect(String(error)).toMatch(/token must begin with .* do not give the members' secret/)
    expect(String(error)).not.toContain(SECRET)
  })

  it('a token that is missing or cut off', async () => {
    const token = (await deriveMemberKeys(SECRET)).createToken().slice(0, -9)
    await expect(connectStore({ members, token })).rejects.toThrow(/cut off or altered/)
    await expect(connectStore({ members, token: undefined })).rejects.toThrow(/^token must be a/)
  })

  it('the token of another store', async () => {
    const { kit, store } = await scene()
    const token = (await deriveMemberKeys(OTHER_SECRET)).createToken()
    await expect(kit.connect(store, { token })).rejects.toMatchObject({ code: 'ERR_SPORES_TOKEN' })
  })
})

describe('with a token, nobody can', () => {
  it("compute the members' secret: it holds a random key and public data", async () => {
    const keys = await deriveMemberKeys(SECRET)
    const [one, two] = [keys.createToken(), keys.createToken()].map((token) =>
      Buffer.from(token.split('.')[1] ?? '', 'base64url'),
    ) as [Buffer, Buffer]
    const context = 'mycelium-spores-store/1'
    const root = scryptSync(SECRET, context, 32, { N: 2 ** 15, maxmem: 2 ** 26 })
    const seeds = ['authority of members', 'authority of clients', 'a:1'].map((label) =>
      Buffer.from(hkdfSync('sha256', root, context, label, 32)),
    )
    const [ofMembers, ofClients, member] = seeds.map((seed) => certifyNodeKey('any', seed))
    const authority = createPublicKey(ofMembers?.privateKey ?? '').export({ format: 'jwk' })
    const certificate = new X509Certificate(one.subarray(64))

    expect(one.subarray(0, 32)).not.toEqual(two.subarray(0, 32))
    expect(one.toString('base64url', 32, 64)).toBe(authority.x)
    expect(certificate.raw).toEqual(one.subarray(64))
    expect(certificate.verify(createPublicKey(ofClients?.privateKey ?? ''))).toBe(true)
    for (const secret of [SECRET, root, ...seeds]) expect(one.includes(secret)).toBe(false)
    // Members of earlier releases pin this key.
    expect(keys.keyOf('a:1' as NodeId).fingerprint).toBe(member?.fingerprint)
  })

  it('make another token', async () => {
    const { target } = await scene()
    const issuerKey = createPrivateKey(decodeToken(target.token).credentials.privateKey)
    const seed = crypto.getRandomValues(new Uint8Array(32))
    const publicKey = createPublicKey(certifyNodeKey('any', seed).privateKey)
    const pem = buildCertificate({ subject: 'client', issuer: 'store', publicKey, issuerKey })
    const token = encodeToken({ seed, authority: publicKey, certificate: new X509Certificate(pem) })
    await expect(rawClient({ ...target, token })).rejects.toMatchObject({
      code: 'ERR_BULK_UNREACHABLE',
    })
  })

  it("act as a member towards members, or as another token's client", async () => {
    const { store, target, denialOf } = await scene()
    const other = `${decodeToken(await store.createToken()).name}1`
    for (const local of [store.self, '127.0.0.1:1', other]) {
      await expect(rawClient({ ...target, local })).rejects.toThrow(/not-allowed/)
    }
    const payload = Uint8Array.of(0)
    for (const transport of ['raft', 'bootstrap', 'member-list']) {
      for (const kind of ['message', 'request'] as const) {
        expect(await denialOf(() => [{ kind, transport, payload }])).toMatch(/not allow a/)
      }
    }
    const elsewhere = (leader: NodeId) => [leaseFrame({ type: 'elsewhere', leader })]
    expect(await denialOf(elsewhere)).toMatch(/the lease message elsewhere/)

    const client = await rawClient(target)
    const space = { type: 'space', bytes: payload } as const
    const requests: PrimaryRequest[] = [
      { type: 'attach', candidate: { raftId: `${client.self}/d`, maySteer: true, uptimeMs: 1 } },
      { type: 'change-members', change: { type: 'remove', node: store.self } },
      { type: 'spaces', isWanted: true },
      { type: 'space-lease', space: 'a', lease: 1n, isRenewal: true },
      { type: 'execute', session: 1, sequence: 1, answeredBelow: 1, operation: space },
    ]
    const denied = { type: 'failed', why: { code: 'denied' } }
    expect(await client.ask(requests)).toMatchObject(requests.map(() => denied))
    expect(store.peers()).toEqual([])
  })

  it('act as a member towards clients', async () => {
    const kit = await createStoreKit(1)
    const local = kit.members[0] as NodeId
    const keys = await deriveMemberKeys(SECRET)
    const own = decodeToken(keys.createToken()).credentials
    const issuerKey = createPrivateKey(own.privateKey)
    const selfMade = { subject: subjectOf(local), issuer: 'store', issuerKey }
    const certificate = buildCertificate({ ...selfMade, publicKey: createPublicKey(issuerKey) })
    // The last is a real member, which answers at the address of another.
    for (const key of [own, { ...own, certificate }, keys.keyOf('a:1' as NodeId)]) {
      const listen = parseAddress('listen', local)
      await using server = createTlsChannels({}, { ...key, local, peers: [], listen })
      await server.start()
      await expect(kit.connect(undefined, { token: keys.createToken() })).rejects.toMatchObject({
        code: 'ERR_SPORES_TOKEN',
      })
    }
  })

  it('open a channel', async () => {
    const { store, target } = await scene()
    const stopped = new AbortController()
    onTestFinished(() => stopped.abort())
    const incoming = store.channels.accept('', stopped)[Symbol.asyncIterator]().next()
    const channels = await rawChannels(target)
    for (const purpose of ['app', 'ram/counters/1/', 'storage/1']) {
      await expect(channels.open(store.self, purpose)).rejects.toThrow(/no-listener/)
    }
    const { local } = await channels.open(store.self, `${LINK_PURPOSE}/app`)
    await expect(store.channels.open(local, 'app')).rejects.toThrow(/not a peer/)
    stopped.abort(new Error('none has come'))
    await expect(incoming).rejects.toThrow('none has come')
  })

  it("change the store's own keys", async () => {
    const { kit, store } = await scene()
    const client = await kit.connect(store)
    await store.lock('job', () => store.put('mine', 'x'))
    const denied = { code: 'ERR_KV_DENIED' }
    for (const key of ['leases/job', 'members/a:1', 'primary/leases']) {
      await expect(client.put(key, 'x')).rejects.toMatchObject(denied)
      await expect(client.delete(key)).rejects.toMatchObject(denied)
    }
    const success = [{ type: 'delete', range: { prefix: '' } }] as const
    await client.state.transact({ compare: [], success })
    expect(await store.get('mine')).toBeUndefined()
    expect(await store.state.get('leases/job')).toBeDefined()
  })

  it("change the store's own keys by a TTL, a counter, a range, a branch or a grant", async () => {
    const { kit, store } = await scene()
    const client = await kit.connect(store)
    const key = 'leases/volume/web'
    await store.leases.acquire('volume/web', { ttlMs: 60_000, record: RECORD, expectVersion: 0n })
    const before = await client.state.get(key)
    const { leaseId } = await client.state.grant(60_000)
    const remove = (range: KeyRange) =>
      client.state.transact({ compare: [], success: [{ type: 'delete', range }] })
    const failure = [{ type: 'put', key, value: RECORD }] as const
    const calls = [
      client.put(key, 'x', { ttlMs: 1 }),
      client.put(key, 'x', { leaseId }),
      client.increment('leases/ram/new'),
      client.compareAndSwap(key, before?.value, undefined, { ttlMs: 1 }),
      client.deletePrefix('leases/volume/'),
      client.state.transact({ compare: [{ key, modRevision: 0n }], success: [], failure }),
      remove({ start: key, end: `${key}\0` }),
    ]
    const denied = { reason: { code: 'ERR_KV_DENIED' } }
    expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => denied))
    await remove({ start: key, end: 'z' })
    await client.deletePrefix('leases')
    await client.state.revoke(leaseId)
    expect(await client.state.get(key)).toEqual(before)
  })

  it('move the time by which keys expire', async () => {
    const { store, target } = await scene()
    await store.put('login', 'ada', { ttlMs: 86_400_000 })
    const raw = await rawClient(target)
    const [opened] = await raw.ask([{ type: 'open-session' }])
    const session = opened?.type === 'session' ? opened.session : 0
    const operation = { type: 'increment', key: 'n', by: 1, atMs: 2 ** 50 } as const
    await raw.ask([{ type: 'execute', session, sequence: 1, answeredBelow: 1, operation }])
    await store.put('brief', '', { ttlMs: 1 })
    await vi.waitFor(async () => expect(await store.get('brief')).toBeUndefined(), PATIENT)
    expect([await store.get('n'), await store.get('login')]).toEqual(['1', 'ada'])
  })

  it.for(['volume/web', 'ram/counters'])('change the lease %s', async (name) => {
    const { kit, store, denialOf } = await scene()
    const client = await kit.connect(store)
    await store.leases.acquire(name, { ttlMs: 60_000, record: RECORD, expectVersion: 0n })
    const before = await store.leases.read(name)
    await expect(client.lock(name, () => {})).rejects.toThrow(/^name must not begin with/)

    const item = await client.state.get(`leases/${name}`)
    const { token, epoch, version } = decodeLeaseEntry(item?.value ?? new Uint8Array())
    const claim = { name, epoch, token, holder: store.self }
    const init = { ttlMs: 1_000, record: new Uint8Array(), wait: true, expectVersion: version }
    const requests: ((self: NodeId) => LeaseRequest)[] = [
      (holder) => ({ op: 'acquire', name, token, holder, ...init }),
      () => ({ op: 'release', ...claim }),
      () => ({ op: 'renew', ...claim }),
      () => ({ op: 'update', ...claim, sequence: 1, record: new Uint8Array() }),
      (to) => ({ op: 'transfer', ...claim, to }),
    ]
    for (const request of requests) {
      expect(await denialOf((self) => leaseFrames(request(self)))).toMatch(/allow leases under/)
    }
    expect(await store.leases.read(name)).toEqual(before)
  })

  it("release another's lock, or keep a name for good", async () => {
    const { store, denialOf } = await scene()
    await store.lock('job', async ({ epoch }) => {
      const { token } = decodeLeaseEntry((await store.state.get('leases/job'))?.value ?? RECORD)
      const release = { op: 'release', name: 'job', epoch, token, holder: store.self } as const
      expect(await denialOf(() => leaseFrames(release))).toMatch(/another holder/)
      const init = { name: 'kept', token, ttlMs: 1_000, record: RECORD, wait: true }
      const acquire = (holder: NodeId) => leaseFrames({ op: 'acquire', holder, ...init })
      expect(await denialOf(acquire)).toMatch(/with a record/)
      const terms = {
        record: new Uint8Array(),
        token: tokenWith({ lasts: true, seize: false }, token),
      }
      const lasting = (holder: NodeId) => leaseFrames({ op: 'acquire', holder, ...init, ...terms })
      expect(await denialOf(lasting)).toMatch(/with terms/)
    })
  })
})
