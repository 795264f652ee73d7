/**
 * All messages of one seed. Byzantine peers read them, and honest ones are checked against them.
 */
import assert from 'node:assert/strict'
import { createHmac, hash } from 'node:crypto'
import { nodeIdOf, type Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import type { Host, World } from '@mycelium/simulator'
import type { IsFinal, ResultCertificate } from '../../src/core/results/certificate.ts'
import {
  digestOf,
  SEAL,
  SPEC,
  type Commitment,
  type Opening,
  type Seal,
  type Spec,
} from '../../src/core/results/documents.ts'
import type { ResultMessage } from '../../src/core/results/messages.ts'
import { hashOf, hashOfBytes, type Author, type Signed } from '../../src/core/signed.ts'
import type { Hash } from '../../src/wire.ts'

const signatureOf = (key: Uint8Array, message: Uint8Array): Buffer =>
  hash('sha512', Buffer.concat([key, message]), 'buffer')

export const crypto: Crypto = {
  sha256: (bytes) => hash('sha256', bytes, 'buffer'),
  hmacSha256: (key, bytes) => createHmac('sha256', key).update(bytes).digest(),
  verify: (key, message, signature) => signatureOf(key, message).equals(signature),
  equal: (one, other) => Buffer.compare(one, other) === 0,
}

export function authorOf(index: number): Author {
  const publicKey = crypto.sha256(Buffer.from(String(index)))
  return {
    node: nodeIdOf(publicKey),
    signer: { publicKey, sign: (message) => signatureOf(publicKey, message) },
  }
}

export const PIECE_BYTES = 8
/** The result is one boolean, which is easy to guess, repeated to the length of the input. */
export const compute = (input: Uint8Array): Uint8Array => input.map(() => (input[0] ?? 0) & 1)
export const opposite = (bytes: Uint8Array): Uint8Array => bytes.map((byte) => byte ^ 1)

export interface Asking {
  readonly id: Hash
  readonly spec: Spec
  readonly input: Uint8Array
  /** The workers that computed the result before they committed. */
  readonly knowing: Set<NodeId>
  readonly seals: Map<Hash, Signed<Seal>>
  /** The seal that the group has decided. */
  decided?: Hash
}

export class SeedRecord {
  readonly world: World
  readonly honest: readonly NodeId[]
  readonly liars: readonly NodeId[]
  readonly askings: Map<Hash, Asking> = new Map()
  readonly messages: ResultMessage[] = []
  readonly commitments: Signed<Commitment>[] = []
  readonly openings: Signed<Opening>[] = []
  readonly certificates: ResultCertificate[] = []
  readonly listeners: Set<() => void> = new Set()
  /** The seal that each run of a worker has opened for a spec. */
  readonly #opened = new Map<string, Hash>()

  constructor(world: World, { honest, liars }: Pick<SeedRecord, 'honest' | 'liars'>) {
    this.world = world
    this.honest = honest
    this.liars = liars
  }

  readonly isFinal: IsFinal = ({ seal }) =>
    this.askings.get(seal.body.spec)?.decided === hashOf(crypto, SEAL, seal.body)

  pick<Item>(items: readonly Item[]): Item | undefined {
    return items[this.world.random.below(Math.max(1, items.length))]
  }

  /** Creates a request. There are few distinct inputs, so that tasks repeat. */
  ask({ name, clock, random }: Host): Asking {
    const input = new Uint8Array(random.below(3) === 0 ? 20 : 1).fill(random.below(2))
    const spec: Spec = {
      asker: name as NodeId,
      program: 'odd',
      input: hashOfBytes(crypto, input),
      inputBytes: input.length,
      workers: [...this.liars, ...this.honest],
      liarsMax: this.liars.length,
      expiresAt: Math.floor(clock.unixMs()) + 60_000,
      nonce: random.bytes(16),
      group: random.below(2) === 0 ? { log: '0'.repeat(64), height: 1 } : undefined,
    }
    const id = hashOf(crypto, SPEC, spec)
    const asking: Asking = { id, spec, input, knowing: new Set(this.honest), seals: new Map() }
    this.askings.set(id, asking)
    return asking
  }

  askingOf(spec: Hash): Asking {
    return this.askings.get(spec) ?? assert.fail('a spec that nobody made')
  }

  /**
   * Only a message's index is sent: nobody modifies messages, and encoding would dominate the time.
   */
  send(host: Host, to: NodeId, message: ResultMessage): void {
    if (message.type === 'commit') this.commitments.push(message.commitment)
    if (message.type === 'reveal') this.openings.push(message.opening)
    if (message.type === 'seal') {
      const { seal } = message
      this.askingOf(seal.body.spec).seals.set(hashOf(crypto, SEAL, seal.body), seal)
    }
    if (this.honest.includes(host.name as NodeId)) this.#checkHonest(host, message)
    const number = this.messages.push(message) - 1
    host.send(to, Uint8Array.of(number >> 8, number))
    for (const listen of this.listeners) listen()
  }

  received([high = 0, low = 0]: Uint8Array): ResultMessage {
    return this.messages[(high << 8) | low] ?? assert.fail('a message that nobody sent')
  }

  #checkHonest({ name, incarnation }: Host, message: ResultMessage): void {
    const keyOf = (spec: Hash): string => `${name} ${incarnation} ${spec}`
    if (message.type === 'commit') this.#checkCommitment(message.commitment)
    if (message.type === 'output')
      assert.ok(this.#opened.has(keyOf(message.spec)), 'S4: output before the seal')
    if (message.type !== 'reveal') return
    const { body, signer } = message.opening
    const { spec, input, seals, decided } = this.askingOf(body.spec)
    const seal = seals.get(body.seal)
    assert.equal(seal?.signer, spec.asker, 'S4: reveal before the seal')
    assert.ok(spec.group === undefined || decided === body.seal, 'S4: the seal is not decided')
    assert.ok(seal.body.digests.filter(Boolean).length > spec.liarsMax, 'S4: too few are sealed')
    assert.ok(seal.body.digests.includes(digestOf(crypto, signer, body)), 'S4: it is not sealed')
    assert.equal(this.#opened.get(keyOf(body.spec)) ?? body.seal, body.seal, 'S4: revealed twice')
    assert.equal(body.result, hashOfBytes(crypto, compute(input)), 'S5: signs a wrong result')
    this.#opened.set(keyOf(body.spec), body.seal)
  }

  /** Tries to guess a commitment from the right result and the salts of other workers or tasks. */
  #checkCommitment({ body, signer }: Signed<Commitment>): void {
    const isOwn = (one: Signed<Commitment | Opening>): boolean =>
      one.signer === signer && one.body.spec === body.spec
    assert.equal(this.commitments.find(isOwn)?.body.digest, body.digest, 'S5: two commitments')
    const output = compute(this.askingOf(body.spec).input)
    const guess = { ...body, result: hashOfBytes(crypto, output), resultBytes: output.length }
    const shown = this.pick(
      this.openings.filter((one) => !isOwn(one) && this.honest.includes(one.signer)),
    )
    const salt = shown?.body.salt ?? new Uint8Array(32)
    assert.notEqual(digestOf(crypto, signer, { ...guess, salt }), body.digest, 'S4: guessed')
    this.world.coverage.hit('guess failed')
  }
}
