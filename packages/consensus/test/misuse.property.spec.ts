/** Calls every public function and method with wrong types, twice, and after closing. */
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
import { ABORTABLE, checkMisuse, filesIn, type Calls } from '@mycelium/test-support/misuse'
import { createLibp2p } from 'libp2p'
import { afterAll, test } from 'vitest'
import * as library from '../src/index.ts'
import { change, Group } from './group-kit.ts'

const root = mkdtempSync(join(tmpdir(), 'misuse-'))
afterAll(() => rm(root, { recursive: true }))
const newFolder = (): string => mkdtempSync(join(root, 'folder-'))

const privateKey = await generateKeyPair('Ed25519')
const self = privateKey.publicKey.toString()
const INTERNAL = 'is not part of the public type'
const task = { program: 'p', input: Uint8Array.of(1) }
const waits = { ...ABORTABLE, timeoutMs: 30_000, patienceMs: 0 }
const compute = async (): Promise<Uint8Array> => Uint8Array.of(1)
const approve = async (): Promise<boolean> => true

const serviceInit = (directory: string): library.ConsensusServiceInit<number[], number> => ({
  directory,
  members: [self],
  initial: [0],
  approve: () => true,
  apply: (list, item) => void list.push(item),
  name: 'list',
  viewMs: 1_000,
})

/** Starts a host without any network. */
const startHost = <Service>(service: (components: library.HostComponents) => Service) =>
  createLibp2p<{ service: Service }>({ privateKey, services: { service } })

/** Returns the calls of the functions that encode, decode and check documents. */
async function documentCalls(): Promise<Calls> {
  const group = await new Group(1).start()
  const member = group.at(0)
  const result = (await group.run(member.verifyFinally(task))).certificate
  const pardon = { type: 'pardon', node: group.node(0) } as const
  const { certificate } = await group.run(member.decide(library.encodeMemberChange(pardon)))
  const [lineage, evidence] = [member.lineage(), group.lie(0)]
  const [roster, dossier] = [library.checkLineage(lineage), { lineage, evidence }]
  const seat = library.createSeat(group.machines[0]!)
  /** A document may have further fields. */
  const reads = (...args: unknown[]) => ({ args, accepts: [`${args.length - 1}.unknownOption`] })
  const documents = {
    Seat: seat,
    LogGenesis: group.genesis,
    Lineage: lineage,
    DecisionCertificate: certificate,
    ResultCertificate: result,
    Evidence: evidence,
    Dossier: dossier,
    MemberChange: pardon,
  }
  const codecs = Object.entries(documents).flatMap(([name, document]) => {
    const encode = Reflect.get(library, `encode${name}`) as (document: unknown) => unknown
    return [
      [`encode${name}`, reads(document)],
      [`decode${name}`, reads(encode(document))],
    ] as const
  })
  const founding = { name: 'log', founders: [seat], foundedAt: 1, data: Uint8Array.of(1) }
  return {
    ...Object.fromEntries(codecs),
    checkLineage: reads(lineage),
    checkDecisionCertificate: reads(certificate, roster),
    checkResultCertificate: reads(result, roster),
    checkEvidence: reads(evidence, roster),
    checkDossier: reads(dossier),
    evidenceIdOf: reads(evidence),
    findEquivocations: {
      args: [evidence.pair, roster],
      accepts: ['0.0.body.value', '1.unknownOption'],
    },
    identityScoreOf: [100],
    foundLog: [{ ...founding, previous: member.lastState() }],
  }
}

test('the exports', async () => {
  const group = new Group(1)
  const { signer, transport, votes } = group.machines[0]!
  const deps = {
    signer,
    transport,
    compute,
    clock: createSystemClock(),
    random: createSystemRandom(),
  }
  const use = (peer: library.Verifier): Promise<void> => peer.start()
  const useService = async (service: Parameters<typeof startHost>[0]): Promise<void> =>
    await (await startHost(service)).stop()
  const directory = newFolder()
  await checkMisuse({
    target: library,
    calls: {
      ...(await documentCalls()),
      createSeat: { args: [{ signer, votes }], accepts: ['0.unknownOption'] },
      createVerifier: { args: [deps], accepts: ['0.unknownOption'], use },
      createConsensus: {
        args: [
          { ...deps, votes, approve },
          { genesis: group.genesis, viewMs: 1_000 },
        ],
        use,
      },
      openVoteFolder: [{ folder: newFolder() }],
      peerTransport: { args: [{ peers: [self], name: 'list' }], use: useService },
      consensus: { args: [serviceInit(directory)], accepts: ['0.initial'], use: useService },
    },
  })
})

test('a vote directory', async () => {
  const folder = newFolder()
  await checkMisuse({
    target: await library.openVoteFolder({ folder }),
    calls: {
      append: [[{ height: 0, data: Uint8Array.of(1) }]],
      read: [0],
      writeSnapshot: [Uint8Array.of(1)],
      readSnapshot: [],
    },
    stored: () => filesIn(folder),
  })
})

test('a verifier', async () => {
  const { signer, transport, node } = new Group(1).machines[0]!
  const target = library.createVerifier({ signer, transport, compute })
  const verify = [task, { ...waits, peers: [node], liarsMax: 0 }]
  await checkMisuse({ target, calls: { start: [ABORTABLE], verify, ask: INTERNAL } })
})

test('a member', async () => {
  const group = await new Group(1).start()
  const { signer, transport, node } = group.machines[0]!
  await group.at(0).stop()
  const folder = newFolder()
  await using votes = await library.openVoteFolder({ folder })
  const genesis = library.foundLog({
    name: 'log',
    founders: [library.createSeat({ signer, votes })],
  })
  const target = library.createConsensus(
    { signer, transport, votes, approve, compute },
    { genesis },
  )
  const expiresAt = Date.now() + 3_600_000
  await checkMisuse({
    target,
    calls: {
      start: [ABORTABLE],
      // A height may also be a number.
      decide: {
        args: [change('key'), { ...ABORTABLE, after: 0n, expiresAt }],
        accepts: ['1.after'],
      },
      decisions: {
        args: [{ ...ABORTABLE, after: 0n, until: 1n }],
        accepts: ['0.after', '0.until'],
      },
      votesAt: { args: [1n], accepts: ['0'], worksClosed: true },
      verify: [task, { ...waits, peers: [node], liarsMax: 0 }],
      report: [group.lie(0), ABORTABLE],
      trustOf: [node],
      barredUntil: [node],
      explainTrust: [node],
      pending: [],
      lineage: [],
      lastState: [],
      verifyFinally: 'is called below',
      emitOrWarn: INTERNAL,
    },
    stored: () => filesIn(folder),
  })
  await using second = library.createConsensus({ signer, transport, votes, compute }, { genesis })
  await second.start()
  // The log takes a final result after the call has ended, so the files are not compared.
  await checkMisuse({
    target: second,
    calls: { verifyFinally: [task, { ...waits, peers: [node] }] },
    isPartial: true,
  })
})

test('a transport', async () => {
  const host = await startHost(library.peerTransport({ peers: [self] }))
  await checkMisuse({
    target: host.services.service,
    calls: {
      send: [self, Uint8Array.of(1)],
      peers: [],
      start: { args: [ABORTABLE], worksClosed: true },
    },
    [Symbol.asyncDispose]: async () => await host.stop(),
  })
})

test('a service', async () => {
  const directory = newFolder()
  const host = await startHost(library.consensus(serviceInit(directory)))
  await host.services.service.ready()
  await checkMisuse({
    target: host.services.service,
    calls: {
      // A command is any JSON value.
      submit: { args: [1, ABORTABLE], accepts: ['0'] },
      ready: [ABORTABLE],
      lineage: [],
      // A host may start again, and so may its service.
      start: { args: [ABORTABLE], worksClosed: true },
      emitOrWarn: INTERNAL,
    },
    stored: async () => ({ ...(await filesIn(directory)), [join(directory, 'lock')]: 'any' }),
    [Symbol.asyncDispose]: async () => await host.stop(),
  })
})
