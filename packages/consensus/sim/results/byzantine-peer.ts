/** A Byzantine worker and requester that sees every message and signs whatever helps it. */
import type { NodeId } from '@mycelium/interface'
import type { Host } from '@mycelium/simulator'
import {
  COMMITMENT,
  digestOf,
  OPENING,
  SEAL,
  SPEC,
  type Opening,
} from '../../src/core/results/documents.ts'
import type { ResultMessage } from '../../src/core/results/messages.ts'
import { hashOf, hashOfBytes, sign, type Author } from '../../src/core/signed.ts'
import type { Hash } from '../../src/wire.ts'
import { compute, crypto, opposite, PIECE_BYTES, type Asking, type SeedRecord } from './record.ts'

export const TRICKS = [
  'wrong',
  'copied',
  'late',
  'doubled',
  'false opening',
  'withheld',
  'wrong bytes',
  'no bytes',
] as const
type Trick = (typeof TRICKS)[number]

export class Liar {
  readonly #record: SeedRecord
  readonly #host: Host
  readonly #author: Author
  readonly #tricks = new Map<Hash, Trick>()

  constructor(record: SeedRecord, host: Host, author: Author) {
    this.#record = record
    this.#host = host
    this.#author = author
  }

  receive(from: NodeId, message: ResultMessage): void {
    const record = this.#record
    if (!record.honest.includes(from)) return
    if (message.type === 'open')
      this.#work(record.askingOf(hashOf(crypto, SPEC, message.spec.body)))
    if (message.type === 'want-output' && this.#tricks.get(message.spec) !== 'no bytes') {
      const wrong = opposite(compute(record.askingOf(message.spec).input))
      const data = wrong.subarray(message.offset, message.offset + PIECE_BYTES)
      this.#send(from, { ...message, type: 'output', data })
    }
  }

  /** Replays anyone's messages. */
  replay(): void {
    const record = this.#record
    const [to, message] = [record.pick(record.honest), record.pick(record.messages)]
    if (to !== undefined && message !== undefined) this.#send(to, message)
  }

  /** Tries to learn results before it has committed, and to get a wrong one signed. */
  ask(): void {
    const record = this.#record
    const { random } = this.#host
    const asking = record.ask(this.#host)
    const { id, spec, input } = asking
    const signed = sign(this.#author, SPEC, spec)
    for (let round = 0; round < 3; round++) {
      this.#after(round * 700, () => {
        const digests = spec.workers.map((node) => {
          const own = record.commitments.find(
            ({ signer, body }) => signer === node && body.spec === id,
          )
          return random.below(4) === 0 ? undefined : (own?.body.digest ?? id)
        })
        const seal = sign(this.#author, SEAL, { spec: id, expiresAt: spec.expiresAt, digests })
        if (round > 0 && random.below(2) === 0) asking.decided ??= hashOf(crypto, SEAL, seal.body)
        for (const to of record.honest) {
          const head = random.below(8) === 0 ? opposite(input) : input
          this.#send(to, { type: 'open', spec: signed, head })
          this.#send(to, { type: 'want-output', spec: id, offset: 0 })
          if (round > 0)
            this.#send(to, { type: 'seal', seal, sealProof: spec.group && Uint8Array.of(1) })
        }
      })
    }
  }

  #work(asking: Asking): void {
    if (this.#tricks.has(asking.id)) return
    const record = this.#record
    const trick = record.pick(TRICKS) ?? 'wrong'
    this.#tricks.set(asking.id, trick)
    record.world.coverage.hit(`liar: ${trick}`)
    const right = compute(asking.input)
    const wrong = opposite(right)
    const knows = trick === 'wrong bytes' || trick === 'no bytes'
    if (knows) asking.knowing.add(this.#author.node)
    const hidden = {
      spec: asking.id,
      expiresAt: asking.spec.expiresAt,
      salt: this.#host.random.bytes(32),
      result: hashOfBytes(crypto, knows ? right : wrong),
      resultBytes: right.length,
    }
    const victim = record.pick(record.honest)
    const isVictims = (one: { signer: NodeId; body: { spec: Hash } }): boolean =>
      one.signer === victim && one.body.spec === asking.id
    if (trick === 'copied') {
      this.#when(
        () => record.commitments.find(isVictims),
        ({ body }) => this.#commit(asking, body.digest),
      )
    } else if (trick !== 'late') this.#commit(asking, digestOf(crypto, this.#author.node, hidden))
    if (trick === 'withheld') return
    if (knows || trick === 'wrong') {
      return this.#when(
        () => [...asking.seals.keys()][0],
        (seal) => this.#reveal(asking, { ...hidden, seal }, wrong),
      )
    }
    this.#when(
      () => record.openings.find(isVictims),
      ({ body }) => {
        if (trick === 'late' || trick === 'doubled')
          this.#commit(asking, digestOf(crypto, this.#author.node, body))
        this.#reveal(asking, body, right)
      },
    )
  }

  #commit({ id, spec }: Asking, digest: Hash): void {
    const commitment = sign(this.#author, COMMITMENT, {
      spec: id,
      expiresAt: spec.expiresAt,
      digest,
    })
    this.#send(spec.asker, { type: 'commit', commitment })
  }

  #reveal({ spec }: Asking, body: Opening, output: Uint8Array): void {
    const head = output.length > PIECE_BYTES ? new Uint8Array() : output
    this.#send(spec.asker, { type: 'reveal', opening: sign(this.#author, OPENING, body), head })
  }

  /** Calls `act` as soon as `find` finds something in anyone's messages. */
  #when<Found>(find: () => Found | undefined, act: (found: Found) => void): void {
    const listen = (): void => {
      const found = find()
      if (found === undefined) return
      this.#record.listeners.delete(listen)
      this.#after(0, () => act(found))
    }
    this.#record.listeners.add(listen)
    listen()
  }

  #after(ms: number, act: () => void): void {
    this.#host.clock.schedule(this.#host.clock.now() + ms, act)
  }

  #send(to: NodeId, message: ResultMessage): void {
    this.#record.send(this.#host, to, message)
  }
}
