/**
 * The invariant checker, which sees all disks, all witnesses and every response for a witness
 * voter.
 */
import assert from 'node:assert/strict'
import { decodeCanonical, decodeEnvelope } from '@mycelium/identity'
import type { EntryId, MemoryStorage, Message, RaftId } from '@mycelium/raft'
import type { Coverage, Host } from '@mycelium/simulator'
import { RECORD_BYTES_MAX } from '../../src/constants.ts'
import { pathOf } from '../../src/witness/record-wire.ts'

/** The state that a witness voter would have if it were a machine, and its newest record. */
export interface TrueThird {
  number: number
  /** The members that may take its vote. */
  pair: readonly RaftId[]
  /** The process run that created the newest record, if the vote is held. */
  speaker: Host | undefined
  /** The last term in which it voted. */
  term: number
  acknowledged: EntryId
}

export class Judge {
  /** The witness voters by directory, with a trailing `/`. */
  readonly witnesses: Map<string, TrueThird> = new Map<string, TrueThird>()
  /** Each member's durable log. */
  readonly disks: Map<RaftId, MemoryStorage> = new Map<RaftId, MemoryStorage>()
  /** The last index that was applied anywhere. */
  agreed = 0
  readonly #coverage: Coverage
  readonly #terms = new Map<number, number>()
  readonly #leaders = new Map<number, RaftId>()
  #violation: string | undefined

  constructor(coverage: Coverage) {
    this.#coverage = coverage
  }

  /**
   * A violation is recorded instead of thrown, because a member would treat it as its own failure.
   */
  expect(isSo: boolean, otherwise: string): void {
    if (!isSo) this.#violation ??= otherwise
  }

  check(): void {
    if (this.#violation !== undefined) assert.fail(this.#violation)
  }

  applied({ term, index }: EntryId): void {
    this.expect((this.#terms.get(index) ?? term) === term, `entry ${index} was another`)
    this.#terms.set(index, term)
    this.agreed = Math.max(this.agreed, index)
  }

  leads(member: RaftId, term: number): void {
    this.expect((this.#leaders.get(term) ?? member) === member, `two leaders in term ${term}`)
    this.#leaders.set(term, member)
  }

  created(by: Host, path: string, data: Uint8Array): void {
    const [name, file] = path.split('/')
    const before = this.witnesses.get(`${name}/`)
    const number = Number(file)
    if (number <= (before?.number ?? 0)) return this.#coverage.hit('record made again')
    const { content } = fieldsOf(decodeEnvelope(data).body)
    const { holder, pair } = fieldsOf(content as Uint8Array)
    const third: TrueThird = {
      ...(before ?? { term: 0, acknowledged: { term: 0, index: 0 } }),
      number,
      pair: [...new Set([...(before?.pair ?? []), ...String(pair).split(' ')])],
      speaker: holder === null ? undefined : by,
    }
    this.witnesses.set(`${name}/`, third)
    if (holder !== null)
      return this.#coverage.hit(before?.speaker ? 'vote followed up' : 'vote taken')
    this.#coverage.hit(number === 1 ? 'third founded' : 'vote freed')
    for (const member of third.pair) this.#expectAll(member, third, 'the vote is free')
  }

  answered(by: Host, answer: Message): void {
    const third = this.witnesses.get(pathOf(answer.from, ''))
    this.expect(third?.speaker === by, 'one speaks for the third whose record is not the newest')
    if (third === undefined) return
    this.#expectAll(answer.to, third, 'it speaks for the third')
    if (answer.type === 'vote-response') third.term = Math.max(third.term, answer.term)
    if (answer.type !== 'append-response') return
    const isDurable = this.disks.get(answer.to)?.term(answer.index) === answer.term
    this.expect(isDurable, 'the third acknowledges what is not on the disk of its holder')
    third.acknowledged = answer
  }

  #expectAll(member: RaftId, { term, acknowledged }: TrueThird, though: string): void {
    const disk = this.disks.get(member)
    if (disk === undefined) return
    this.expect(disk.hardState.term >= term, `a member lacks the third's term, and ${though}`)
    const index = Math.min(acknowledged.index, this.agreed)
    // While the voters change, not everything that a witness voter acknowledges is committed.
    if ((this.#terms.get(index) ?? Infinity) > acknowledged.term) return
    const has = index < disk.firstIndex || disk.term(index) === this.#terms.get(index)
    this.expect(has, `a member lacks entry ${index}, and ${though}`)
  }
}

function fieldsOf(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  return decodeCanonical(bytes, { bytesMax: RECORD_BYTES_MAX }) as Record<string, unknown>
}
