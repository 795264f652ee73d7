/** Helpers that drive one replica core with hand-made messages. */
import { authorOf, crypto } from '../../sim/results/record.ts'
import { batchOf, leafOf, type Batch, type Quorum } from '../../src/core/batch.ts'
import { VOTE, type Header, type Vote } from '../../src/core/certificate.ts'
import type { Item } from '../../src/core/claim.ts'
import type { Effect } from '../../src/core/effects.ts'
import type { ChangeEntry, Entry } from '../../src/core/entry.ts'
import { Ledger } from '../../src/core/ledger.ts'
import type { Seat } from '../../src/core/members.ts'
import {
  APPROVAL,
  decodeMessage,
  encodeMessage,
  type Approval,
  type Message,
  type Propose,
} from '../../src/core/messages.ts'
import { Replica } from '../../src/core/replica.ts'
import { sign, type Author } from '../../src/core/signed.ts'
import { createSeat } from '../../src/index.ts'

export const times = <Value>(length: number, make: (at: number) => Value): Value[] =>
  Array.from({ length }, (_, at) => make(at))
export const AUTHORS: readonly Author[] = times(32, authorOf).sort((one, other) =>
  one.node < other.node ? -1 : 1,
)
export const seatOf = (at: number): Seat => createSeat({ ...AUTHORS[at]!, votes: AUTHORS[at]! })
export const NOW = 1_700_000_000_000

export function entryOf(key: string | number, more: Partial<ChangeEntry> = {}): ChangeEntry {
  const proposer = AUTHORS[1]!.node
  return {
    type: 'change',
    key: `${key}`,
    data: new Uint8Array(),
    after: 0,
    proposer,
    expiresAt: NOW,
    ...more,
  }
}

export function sized(key: number, sizeBytes: number): ChangeEntry {
  const headBytes = leafOf(crypto, entryOf(key, { data: new Uint8Array(999) })).sizeBytes - 999
  return entryOf(key, { data: new Uint8Array(sizeBytes - headBytes) })
}

/** Member 0, with methods that send it messages from the others. */
export class Bench {
  readonly ledger: Ledger
  readonly replica: Replica
  readonly now: { monotonicMs: number; unixMs: number } = { monotonicMs: 0, unixMs: NOW }

  constructor(count = 4) {
    const self = AUTHORS[0]!
    const founders = times(count, seatOf)
    this.ledger = new Ledger(crypto, {
      name: '',
      foundedAt: NOW,
      founders,
      previous: undefined,
      data: new Uint8Array(),
    })
    this.replica = new Replica(
      { crypto, self, voteSigner: self.signer, viewMs: 1_000 },
      this.ledger,
    )
    for (const peer of this.ledger.members.slice(1)) {
      this.replica.step({ type: 'up', peer }, this.now)
      const message = { type: 'at', height: 1 } as const
      this.replica.step({ type: 'message', from: peer, message }, this.now)
    }
  }

  hear(from: number, sent: Message): Effect[] {
    const message = decodeMessage(encodeMessage(sent))
    this.replica.step({ type: 'message', from: AUTHORS[from]!.node, message }, this.now)
    return this.replica.endTurn(this.now)
  }

  /** @returns how many entries this added to the waiting pool */
  offer(from: number, entries: readonly Entry[], approvals: readonly Approval[] = []): number {
    const { size } = this.replica.pool.waiting
    this.hear(from, { type: 'offer', log: this.ledger.roster.log, height: 1, entries, approvals })
    return this.replica.pool.waiting.size - size
  }

  quorum(kind: Vote['kind'], view: number, value?: string): Quorum {
    const vote = { log: this.ledger.roster.log, height: 1, view, kind, value }
    const bytes = VOTE.bytesOf(vote)
    return {
      vote,
      signatures: times(this.ledger.quorum, (at) => [at + 1, AUTHORS[at + 1]!.signer.sign(bytes)]),
    }
  }

  approvals(entries: readonly Entry[]): Approval[] {
    return times(Math.ceil(entries.length / 128), (turn) => {
      const ids = entries
        .slice(128 * turn, 128 * (turn + 1))
        .map((entry) => leafOf(crypto, entry).id)
      return times(this.ledger.quorum, (at) =>
        sign(AUTHORS[at + 1]!, APPROVAL, { log: this.ledger.roster.log, ids }),
      )
    }).flat()
  }

  batch(entries: readonly Entry[], header: Partial<Header> = {}): Batch {
    return batchOf(
      crypto,
      { ...this.ledger.nextHeader(NOW), ...header },
      entries.map((entry) => leafOf(crypto, entry)),
    )
  }

  proposal(block: Batch, view = 1): Propose {
    const { vote } = this.quorum('notarize', view, block.value)
    const { signature } = sign(AUTHORS[(1 + view) % this.ledger.seats.length]!, VOTE, vote)
    const proof = times(view - 1, (at) => this.quorum('nullify', at + 1))
    return {
      type: 'propose',
      vote,
      signature,
      proof,
      block,
      approvals: this.approvals(block.entries),
    }
  }

  apply(entries: readonly Entry[]): void {
    const batch = this.batch(entries)
    this.ledger.apply(
      { batch, votes: [] },
      batch.leaves.map((leaf) => this.ledger.prove(leaf)),
    )
  }

  item(entry: Entry): Item {
    return this.ledger.prove(leafOf(crypto, entry))
  }
}
