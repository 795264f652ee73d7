/** Every decoder of the package, with a real group's messages and records as samples. */
import assert from 'node:assert/strict'
import { createCrypto } from '@mycelium/identity'
import { GENESIS_DATA, SIGNED_GENESIS, PLEDGE } from '../../src/component/signed-genesis.ts'
import { ITEM } from '../../src/component/store/proposals.ts'
import { ASKED, CARD } from '../../src/component/peer-rpc.ts'
import { PROGRESS } from '../../src/component/store/progress.ts'
import {
  PROPOSAL,
  PROPOSAL_BODY,
  type Motion,
  type Proposal,
} from '../../src/component/proposal.ts'
import { ENTRY_BYTES_MAX } from '../../src/constants.ts'
import { SEAL_ENTRY } from '../../src/core/finality.ts'
import { SNAPSHOT } from '../../src/core/ledger.ts'
import {
  decodeMessage,
  decodeNote,
  encodeMessage,
  encodeNote,
  type Message,
} from '../../src/core/messages.ts'
import { COMMITMENT, SEAL } from '../../src/core/results/documents.ts'
import { inOrder } from '../../src/core/results/evidence.ts'
import {
  decodeResultMessage,
  encodeResultMessage,
  RESULT_MARK,
  type ResultMessage,
} from '../../src/core/results/messages.ts'
import { sign } from '../../src/core/signed.ts'
import * as api from '../../src/index.ts'
import { decode, encode, type Codec } from '../../src/wire.ts'
import { change, Group } from '../../test/group-kit.ts'

export interface Decoder {
  readonly samples: readonly Uint8Array[]
  /** Decodes the bytes. Returns their re-encoding and a function that verifies their content. */
  read(bytes: Uint8Array): { readonly again: Uint8Array; check(): void }
}

function decoder<Value>(
  read: (bytes: Uint8Array) => Value,
  write: (value: Value) => Uint8Array,
  values: readonly NoInfer<Value>[],
  check?: (value: Value) => unknown,
): Decoder {
  return {
    samples: values.map(write),
    read(bytes) {
      const value = read(bytes)
      return { again: write(value), check: () => void check?.(value) }
    },
  }
}

const ofCodec = <Value>(codec: Codec<Value>, ...values: NoInfer<Value>[]): Decoder =>
  decoder(
    (bytes) => decode(codec, bytes, ENTRY_BYTES_MAX),
    (one) => encode(codec, one),
    values,
  )

/** Returns the last value of each type. */
const eachType = <Value extends { type: string }>(values: readonly Value[]): Value[] => [
  ...new Map(values.map((value) => [value.type, value])).values(),
]

/**
 * Returns the decoders of log messages. The samples include types that a healthy group never sends.
 */
function messagesOf(
  heard: readonly Uint8Array[],
  written: readonly Uint8Array[],
): Record<string, Decoder> {
  const notes = eachType(written.map(decodeNote))
  const { block, value } = notes.find((note) => note.type === 'block') ?? assert.fail()
  const { quorum } = notes.find((note) => note.type === 'quorum') ?? assert.fail()
  const piece = { spec: value, offset: 7, data: Uint8Array.of(1) }
  const ofMembers = eachType<Message>([
    ...heard.filter(([mark]) => mark !== RESULT_MARK).map(decodeMessage),
    ...(['at', 'ask', 'enter', 'want', 'block'] as const).map((type) => ({
      type,
      height: 2,
      proof: [quorum],
      value,
      block,
    })),
    { type: 'reject', ids: [value] },
    { type: 'decided', heights: [[quorum, block]] },
  ])
  const ofResults = eachType<ResultMessage>([
    ...heard.filter(([mark]) => mark === RESULT_MARK).map(decodeResultMessage),
    ...(['input', 'output', 'want-input', 'want-output'] as const).map((type) => ({
      type,
      ...piece,
    })),
    { type: 'decline', spec: value, code: 'ERR', why: 'müde' },
  ])
  return {
    decodeMessage: decoder(decodeMessage, encodeMessage, ofMembers),
    decodeResultMessage: decoder(decodeResultMessage, encodeResultMessage, ofResults),
    decodeNote: decoder(decodeNote, encodeNote, [...notes, { type: 'view', view: 2 }]),
  }
}

function evidenceOf(group: Group, certificate: api.ResultCertificate): api.Evidence[] {
  const crypto = createCrypto()
  const opening = certificate.openings[0] ?? assert.fail()
  const author = group.machines.find(({ node }) => node === opening.signer) ?? assert.fail()
  const { body } = opening
  const commit = (digest: string): api.Signed<api.Commitment> =>
    sign(author, COMMITMENT, { ...body, digest })
  const seal = (digest: string): api.Signed<api.Seal> =>
    sign(author, SEAL, { ...body, digests: [digest, undefined] })
  return [
    group.lie(2),
    {
      type: 'commitments',
      pair: inOrder(crypto, COMMITMENT, [commit(body.spec), commit(body.seal)]),
    },
    { type: 'seals', pair: inOrder(crypto, SEAL, [seal(body.spec), seal(body.seal)]) },
    { type: 'opening', pair: [commit(body.spec), opening] },
    { type: 'result', pair: [certificate, certificate] },
  ]
}

/** The messages and files that nodes use outside the log. */
function ofComponent(group: Group): Record<string, Decoder> {
  const author = group.machines[0] ?? assert.fail()
  const [{ node }, { genesis }, { log }] = [author, group, group.at(0).status]
  const mandate = { members: [node], permits: ['permit'] }
  const propose = (motion: Motion): Proposal =>
    sign(author, PROPOSAL_BODY, { log, nonce: new Uint8Array(16), expiresAt: 1, motion })
  const proposal = propose({ type: 'pardon', node })
  const decidedState = { policies: [['name', 'value']], mandate, duties: [proposal] } as const
  const decided = [{ id: log, what: 'pardon', by: node, height: 1, at: 1 }]
  return {
    'a proposal': ofCodec(
      PROPOSAL,
      propose({ type: 'policy', name: 'name', value: 'value' }),
      propose({ type: 'membership', mandate }),
      propose({ type: 'admit', node, isFull: true }),
      propose({ type: 'exclude', node, lastNumber: 1 }),
      propose({ type: 'rotate', what: 'network-key', next: new Uint8Array(32) }),
    ),
    'a question': ofCodec(
      ASKED,
      { type: 'card' },
      { type: 'proposal', id: log },
      { type: 'seat', generation: 1 },
      { type: 'pledge', genesis },
    ),
    'a card': ofCodec(CARD, {
      log,
      height: 1,
      seat: api.createSeat(author),
      approved: [log],
      rejected: [],
    }),
    'a charter': ofCodec(SIGNED_GENESIS, { genesis, pledges: [sign(author, PLEDGE, log)] }),
    'a beginning': ofCodec(GENESIS_DATA, { generation: 1, decidedState }),
    'an open proposal': ofCodec(ITEM, { proposal, isApproved: true }),
    minutes: ofCodec(PROGRESS, { log, height: 1, decidedState, isBound: true, decided }),
  }
}

export async function gatherDecoders(): Promise<Readonly<Record<string, Decoder>>> {
  const group = await new Group(4).start()
  const heard: Uint8Array[] = []
  for (const { transport } of group.machines)
    transport.addEventListener('message', ({ detail }) => heard.push(detail.message))
  const [member, liar] = [group.at(0), group.machines[3] ?? assert.fail()]
  liar.output = 2
  const peers = [1, 2, 3].map((index) => group.node(index))
  const { certificate } = await group.run(
    member.verifyFinally({ program: 'p', input: Uint8Array.of(1) }, { peers }),
  )
  const pardon = { type: 'pardon', node: liar.node } as const
  await group.run(member.decide(api.encodeMemberChange(pardon)))
  const decision = await group.run(member.decide(change('key')))
  const [lineage, seat, evidence] = [
    member.lineage(),
    api.createSeat(liar),
    evidenceOf(group, certificate),
  ]
  const roster = api.checkLineage(lineage)
  const snapshot = (await liar.votes.readSnapshot()) ?? assert.fail()
  return {
    ...messagesOf(heard, liar.votes.heights.slice(1).flat()),
    decodeSeat: decoder(api.decodeSeat, api.encodeSeat, [seat]),
    decodeLogGenesis: decoder(api.decodeLogGenesis, api.encodeLogGenesis, [
      { ...group.genesis, previous: member.lastState() },
    ]),
    decodeLineage: decoder(api.decodeLineage, api.encodeLineage, [lineage], api.checkLineage),
    decodeDecisionCertificate: decoder(
      api.decodeDecisionCertificate,
      api.encodeDecisionCertificate,
      [decision.certificate],
      (one) => api.checkDecisionCertificate(one, roster),
    ),
    decodeResultCertificate: decoder(
      api.decodeResultCertificate,
      api.encodeResultCertificate,
      [certificate],
      (one) => api.checkResultCertificate(one, roster),
    ),
    decodeEvidence: decoder(api.decodeEvidence, api.encodeEvidence, evidence, (one) =>
      api.checkEvidence(one, roster),
    ),
    decodeDossier: decoder(
      api.decodeDossier,
      api.encodeDossier,
      [{ lineage, evidence: group.lie(2) }],
      api.checkDossier,
    ),
    decodeMemberChange: decoder(
      (data) => api.decodeMemberChange({ key: api.MEMBERS_KEY, data }) ?? assert.fail(),
      (one) => api.encodeMemberChange(one).data,
      [pardon, { ...pardon, type: 'remove' }, { type: 'seat', seat }],
    ),
    'the entry of a seal': ofCodec(SEAL_ENTRY, certificate),
    ...ofComponent(group),
    'a snapshot': ofCodec(SNAPSHOT, decode(SNAPSHOT, snapshot, Infinity)),
  }
}
