/** Calls every public entry with wrong types, twice, and after closing. All hosts are loopback. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
import { ABORTABLE, type Calls, checkMisuse, filesIn } from '@mycelium/test-support/misuse'
import { afterAll, expect, it } from 'vitest'
import * as rhizomorph from '../src/index.ts'
import { MemberNet } from '../src/testing/member-net.ts'
import { ACCEPTOR, OPENER, removeFolder, temporaryFolder } from './channel-harness.ts'

const HOST = '127.0.0.1'
const folder = await temporaryFolder()
const [key, other] = [rhizomorph.createNodeCertificate('a'), rhizomorph.createNodeCertificate('b')]
const pin = key.fingerprint
const deps = { clock: createSystemClock(), random: createSystemRandom() }
const limits = { graceMs: 60_000, strategy: 'latency', isRefusalFinal: true }
const server = await rhizomorph.listen(`${HOST}:0`, { key, allow: [pin], onError() {} }, drain)
const target = { host: HOST, port: Number(server.address.split(':')[1]) }

afterAll(async () => {
  await server.close()
  await removeFolder(folder)
})

async function drain(source: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of source);
}

/** Accepts channels until the provider stops, and returns the calls that every provider has. */
function callsTo(acceptor: BulkChannelProvider, remote: NodeId): Calls {
  void drain(acceptor.accept('test'))
  return { start: [ABORTABLE], open: [remote, 'test', ABORTABLE], accept: ['other', ABORTABLE] }
}

it('the exports', async () => {
  await using net = new MemberNet([{}])
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const seed = new Uint8Array(32)
  const peers = [{ node: OPENER, fingerprint: pin, paths: [{ ...target, weight: 1 }] }]
  const trust = { nodeOf: () => OPENER, keyOf: () => seed, mayLink: () => false }
  const { certificate } = key
  const own = { addresses: {}, folder }
  const named = rhizomorph.certifyNodeKey('relay', seed)
  const credentials = { certificate: named.certificate, privateKey: named.privateKey }
  const relayArgs = [
    { trust: { ...trust, mayLink: () => true }, serve() {} },
    { credentials, listen: { hosts: [HOST], port: 0 } },
  ] as const
  await using running = await rhizomorph.startLinkRelay(...relayArgs)
  const relay = { node: OPENER, host: HOST, port: running.port }
  await checkMisuse({
    target: rhizomorph,
    calls: {
      loadOrCreateKey: { args: [join(folder, 'node.key')] },
      listen: [`${HOST}:0`, { key, allow: [pin], onError() {}, ...limits, ...ABORTABLE }, drain],
      connect: [[server.address], { key, pin, waitForPeer: false, ...ABORTABLE }],
      createTlsChannels: {
        args: [deps, { ...key, local: ACCEPTOR, peers, listen: target, engine: 'node', ...limits }],
        accepts: ['1.fingerprint', '1.certificate', '1.privateKey'],
      },
      createUnixChannels: [deps, { local: ACCEPTOR, folder, ...limits }],
      createNodeChannels: {
        args: [
          { ...deps, transport: net.wires.transports[0], trust },
          {
            credentials: { certificate, privateKey: key.privateKey },
            listen: { hosts: [HOST], port: 0 },
            reachable: () => [HOST],
            webSockets: { port: 0 },
            linksMax: 2,
          },
        ],
        accepts: ['1.credentials.certificate', '1.credentials.privateKey'],
      },
      startLinkRelay: { args: relayArgs, accepts: ['0.trust', '1.credentials'] },
      dialLinkRelay: {
        args: [{ trust }, { credentials, relay, ...ABORTABLE }],
        accepts: ['0.trust', '1.credentials'],
        end: (socket: Duplex) => socket.destroy(),
      },
      createNodeCertificate: ['name'],
      certifyNodeKey: ['name', seed],
      delegateLinks: [
        { node: OPENER, seed },
        { publicKey, purpose: 'p', from: 0, until: 1_000 },
      ],
      buildCertificate: [{ subject: 's', issuer: 'i', publicKey, issuerKey: privateKey }],
      fingerprintOf: [new X509Certificate(certificate)],
      spareAmong: { args: [[HOST], own], accepts: ['0.0', '1.unknownOption'] },
      targetsElsewhere: { args: [[target], [HOST]], accepts: ['0.0.port', '1.0'] },
      watchMachine: {
        args: [
          { clock: deps.clock, targets: () => [], heardAt: () => 0, changed() {} },
          // It does not reject, so its signal is hidden from the test of aborted calls.
          Object.assign(Object.create(null), {
            quietMs: 1,
            probes: 1,
            signal: AbortSignal.abort(),
          }),
        ],
      },
      ProbeLosses: [],
    },
    stored: () => filesIn(folder),
  })
})

it('channels over unix sockets', async () => {
  await using acceptor = rhizomorph.createUnixChannels({}, { local: ACCEPTOR, folder })
  await acceptor.start()
  await checkMisuse({
    target: rhizomorph.createUnixChannels({}, { local: OPENER, folder }),
    calls: { ...callsTo(acceptor, ACCEPTOR), socketPath: [ACCEPTOR] },
  })
})

it('channels over TLS', async () => {
  const listen = { host: HOST, port: 0 }
  const clients = [{ node: OPENER, fingerprint: pin }]
  const init = { ...other, local: ACCEPTOR, peers: clients, listen }
  await using acceptor = rhizomorph.createTlsChannels({}, init)
  await acceptor.start()
  const paths = [{ ...listen, ...acceptor.address }]
  const peers = [{ node: ACCEPTOR, fingerprint: other.fingerprint, paths }]
  await checkMisuse({
    target: rhizomorph.createTlsChannels({}, { ...key, local: OPENER, peers, listen }),
    calls: { ...callsTo(acceptor, ACCEPTOR), setPaths: [ACCEPTOR, paths], setPeers: [peers] },
  })
})

it('channels between members', async () => {
  await using net = await new MemberNet([{}, {}]).start()
  const [one, two] = net.members
  if (one === undefined || two === undefined) throw new Error('a member is missing')
  const { certificate, privateKey } = rhizomorph.certifyNodeKey('member', one.seed)
  await checkMisuse({
    target: one.channels,
    calls: {
      ...callsTo(two.channels, two.node),
      drop: { args: [two.node, new Error('it is dropped')], accepts: ['1'] },
      setIdleKeepAlive: { args: [() => undefined] },
      renew: { args: [{ certificate, privateKey }], accepts: [''] },
    },
  })
})

const CHANNEL: Calls = {
  receive: [ABORTABLE],
  sink: { args: [[Uint8Array.of(1)]], accepts: ['0'] },
  abort: { args: [new Error('it is aborted')], accepts: [''] },
}

it('a channel of connect', async () => {
  await checkMisuse({
    target: await rhizomorph.connect(server.address, { key, pin }),
    calls: {
      send: { args: [Uint8Array.of(1), ABORTABLE], accepts: ['0'] },
      toNodeStream: { args: [], use() {}, end() {} },
      ...CHANNEL,
      end: [],
    },
  })
})

it('the channel underneath', async () => {
  const { bulk } = await rhizomorph.connect(server.address, { key, pin })
  const options = { ...ABORTABLE, priority: 'control', onReleased() {} }
  await checkMisuse({
    target: bulk,
    isPartial: true, // Its class also has the methods that its provider calls.
    calls: {
      // Later messages are not checked for options that have no effect.
      send: { args: [Uint8Array.of(1), options], accepts: ['1'] },
      flush: [ABORTABLE],
      recycle: { args: () => [new Uint8Array(1)], accepts: [''] },
      links: [],
      failedPaths: [],
      stats: [],
      ...CHANNEL,
    },
  })
})

it('the first message of a channel warns of an unknown option', async () => {
  await using channel = await rhizomorph.connect(server.address, { key, pin })
  const warned = once(process, 'warning')
  await channel.bulk.send(Uint8Array.of(1), { priorty: 'control' } as object)
  expect(await warned).toMatchObject([{ code: 'MYCELIUM_UNKNOWN_OPTION' }])
})

it('a provider that was started twice and used after its stop can still be stopped', async () => {
  const peers = [{ node: pin as NodeId, fingerprint: pin, paths: [target] }]
  const init = { ...key, local: pin as NodeId, peers, listen: { host: HOST, port: 0 } }
  const provider = rhizomorph.createTlsChannels({}, init)
  await provider.start()
  const { address } = provider
  await provider.start()
  expect(provider.address).toEqual(address)
  await provider.stop()
  const channel = await provider.open(pin as NodeId, 'channel')
  await provider.stop()
  expect(channel.state).toBe('closed')
})
