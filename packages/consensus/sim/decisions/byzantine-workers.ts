/** The Byzantine members as workers and requesters of final results. */
import type { NodeId } from '@mycelium/interface'
import { HOUR_MS } from '../../src/constants.ts'
import { SEAL_ENTRY } from '../../src/core/finality.ts'
import { faultsMaxOf } from '../../src/core/members.ts'
import { encodeMessage } from '../../src/core/messages.ts'
import {
  COMMITMENT,
  digestOf,
  NONCE_BYTES,
  OPENING,
  SEAL,
  SPEC,
} from '../../src/core/results/documents.ts'
import type { Commitment, Hidden, Seal, Spec } from '../../src/core/results/documents.ts'
import { encodeResultMessage, type ResultMessage } from '../../src/core/results/messages.ts'
import { hashOf, hashOfBytes, sign, type Signed } from '../../src/core/signed.ts'
import { encode, type Hash } from '../../src/wire.ts'
import { crypto } from '../results/record.ts'
import type { Keys } from './machine.ts'
import type { Oracle } from './oracle.ts'

export const WORKING_TRICKS = [
  'wrong result',
  'copied',
  'late',
  'doubled',
  'withheld',
  'false opening',
] as const
const WRONG = Uint8Array.of(13)

interface Job {
  readonly spec: Signed<Spec>
  readonly trick: (typeof WORKING_TRICKS)[number] | 'two seals'
  readonly hidden: Hidden
  readonly digests: Map<NodeId, Hash>
}

export class WorkingLiars {
  readonly #oracle: Oracle
  readonly #liars: readonly Keys[]
  readonly #jobs = new Map<Hash, Job>()
  /** The proof of another seal. */
  #sealProof: Uint8Array | undefined

  constructor(oracle: Oracle, liars: readonly Keys[]) {
    this.#oracle = oracle
    this.#liars = liars
  }

  /** Requests a task, to try to learn results before its seal is decided. */
  ask(): void {
    const { ledger, time, world } = this.#oracle
    const [liar] = this.#liars
    if (liar === undefined) return
    const liarsMax = faultsMaxOf(ledger.members.length)
    const spec = sign(liar, SPEC, {
      asker: liar.node,
      program: 'p',
      input: hashOfBytes(crypto, WRONG),
      inputBytes: WRONG.length,
      workers: ledger.members.filter((node) => node !== liar.node).slice(0, 2 * liarsMax + 1),
      liarsMax,
      expiresAt: time + HOUR_MS / 2,
      nonce: world.random.bytes(NONCE_BYTES),
      group: { log: ledger.roster.log, height: ledger.height + 1 },
    })
    this.#jobOf(spec, 'two seals')
    for (const to of spec.body.workers) this.#send(liar, to, { type: 'open', spec, head: WRONG })
  }

  hear(message: ResultMessage): void {
    if (message.type === 'open') {
      const job = this.#jobOf(message.spec, this.#oracle.pick(WORKING_TRICKS))
      if (job.trick !== 'copied' && job.trick !== 'late') this.#commit(job)
      if (job.trick === 'doubled') this.#commit(job, job.hidden.result)
    }
    if (message.type === 'commit') this.#hearCommitment(message.commitment)
    if (message.type === 'seal') {
      this.#sealProof = message.sealProof
      this.#reveal(message.seal.body)
    }
  }

  #jobOf(spec: Signed<Spec>, trick: Job['trick']): Job {
    const id = hashOf(crypto, SPEC, spec.body)
    const result = { result: hashOfBytes(crypto, WRONG), resultBytes: WRONG.length }
    const hidden = { spec: id, expiresAt: spec.body.expiresAt, salt: new Uint8Array(32), ...result }
    if (!this.#jobs.has(id)) {
      this.#jobs.set(id, { spec, trick, hidden, digests: new Map() })
      this.#oracle.world.coverage.hit(`liar: ${trick}`)
    }
    return this.#jobs.get(id)!
  }

  #hearCommitment({ body, signer }: Signed<Commitment>): void {
    const job = this.#jobs.get(body.spec)
    if (job === undefined || job.digests.has(signer)) return
    job.digests.set(signer, body.digest)
    if (job.trick === 'copied' && job.digests.size === 1) this.#commit(job, body.digest)
    const { workers, liarsMax, group } = job.spec.body
    if (job.trick !== 'two seals' || job.digests.size <= liarsMax) return
    const liar = this.#liars[0]!
    const seal = sign(liar, SEAL, {
      ...body,
      digests: workers.map((node) => job.digests.get(node)),
    })
    const entries = [{ type: 'seal', data: encode(SEAL_ENTRY, { spec: job.spec, seal }) }] as const
    const offer = encodeMessage({ type: 'offer', ...group!, entries, approvals: [] })
    for (const to of workers) {
      this.#send(liar, to, { type: 'seal', seal, sealProof: this.#sealProof ?? WRONG })
      this.#oracle.world.network.send(liar.node, to, offer)
    }
  }

  #commit({ spec, hidden }: Job, digest?: Hash): void {
    for (const liar of this.#liars) {
      const body = { ...hidden, digest: digest ?? digestOf(crypto, liar.node, hidden) }
      this.#send(liar, spec.signer, { type: 'commit', commitment: sign(liar, COMMITMENT, body) })
    }
  }

  #reveal(seal: Seal): void {
    const job = this.#jobs.get(seal.spec)
    if (job === undefined || job.trick === 'withheld') return
    if (job.trick === 'late') this.#commit(job)
    const salt = new Uint8Array(32).fill(job.trick === 'false opening' ? 1 : 0)
    for (const liar of this.#liars) {
      const opening = sign(liar, OPENING, { ...job.hidden, salt, seal: hashOf(crypto, SEAL, seal) })
      this.#send(liar, job.spec.signer, { type: 'reveal', opening, head: WRONG })
    }
  }

  #send(liar: Keys, to: NodeId, message: ResultMessage): void {
    this.#oracle.world.network.send(liar.node, to, encodeResultMessage(message))
  }
}
