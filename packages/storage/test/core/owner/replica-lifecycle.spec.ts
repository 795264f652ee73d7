import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { DONE, type Reply, type Request } from '../../../src/core/messages.ts'
import { Owner, type OwnerInput } from '../../../src/core/owner/owner.ts'

const [self, away] = ['self' as NodeId, 'away' as NodeId]
const copy = { disk: 'disk', boot: 'boot', isLeaving: false }
const volume = { uid: 'uid', sizeBytes: 1, continuity: 0, copiesMin: 1 }
const sizes = { blockBytes: 1, chunkBytes: 1, regionBytes: 1, pieceBytes: 1, logBytesMax: 8 }
const slowMs = 1_000
const REPLIES: Partial<Record<Request['type'], Reply>> = {
  hello: { type: 'welcome', disk: 'disk', boot: 'boot', keepsSnapshots: true, mayBeAhead: false },
  marks: { type: 'marked', regions: [] },
}

test('a stale replica that stays unreachable is still retried more than once per slowMs', () => {
  const copies = [
    { ...copy, node: self, state: 'in-sync' },
    { ...copy, node: away, state: 'stale' },
  ] as const
  const record = { ...volume, copies }
  const owner = new Owner({ ...sizes, self, epoch: 1n, record, slowMs }, 0)
  for (let now = 0, triedAt = 0; now < 20 * slowMs; now = owner.nextDeadline()) {
    for (const effect of owner.step({ type: 'tick' }, now)) {
      if (effect.type !== 'connect' || effect.node !== away) continue
      triedAt = now
      owner.step({ type: 'lost', session: effect.session }, now)
    }
    expect(now - triedAt).toBeLessThan(slowMs)
  }
})

/** Writes to a volume, stalls, and returns when the replica that never confirms is dropped. */
function timeOfDrop(pauseMs: number): number {
  const copies = [self, away].map((node) => ({ ...copy, node, state: 'in-sync' as const }))
  const owner = new Owner({ ...sizes, self, epoch: 1n, record: { ...volume, copies }, slowMs }, 0)
  const nodes = new Map<number, NodeId>()
  const inputs: OwnerInput[] = [{ type: 'begin', id: 1, operation: { type: 'open' } }]
  let isWriting = false
  for (let now = 0; ;) {
    const input = inputs.shift() ?? { type: 'tick' }
    if (input.type === 'tick') now = owner.nextDeadline()
    for (const effect of owner.step(input, now)) {
      if (effect.type === 'disconnect') return now
      if (effect.type === 'connect') nodes.set(effect.session, effect.node)
      if (effect.type === 'record') inputs.push({ type: 'recorded' })
      if (effect.type === 'answer' && effect.id === 1) {
        const write = { type: 'write', offset: 0, length: 1, bytes: Uint8Array.of(1) } as const
        inputs.push({ type: 'begin', id: 2, operation: write })
      }
      if (effect.type !== 'send') continue
      const { session, id, request } = effect
      if (request.type === 'write' && !isWriting) [isWriting, now] = [true, now + pauseMs]
      if (!isWriting || nodes.get(session) === self)
        inputs.push({ type: 'reply', session, id, reply: REPLIES[request.type] ?? DONE })
    }
  }
}

test.for([0, 10 * slowMs])(
  'a stall of the owner of %d ms is not blamed on a replica',
  (pauseMs) => {
    const waitedMs = timeOfDrop(pauseMs) - pauseMs
    expect(waitedMs).toBeGreaterThanOrEqual(0.9 * slowMs)
    expect(waitedMs).toBeLessThanOrEqual(1.1 * slowMs)
  },
)

test('after a restore, a late replica is used and not set aside if the first one dies', () => {
  const copies = [self, away].map((node) => ({ ...copy, node, state: 'in-sync' as const }))
  const record = { ...volume, copies }
  const owner = new Owner({ ...sizes, self, epoch: 1n, record, slowMs, away: [away] }, 0)
  const welcome = { ...REPLIES.hello, mayBeAhead: true } as Reply
  const nodes = new Map<number, NodeId>()
  const inputs: OwnerInput[] = [{ type: 'begin', id: 1, operation: { type: 'open' } }]
  const late: OwnerInput[] = []
  const greetings = new Set<string>()
  let [isDead, isOpen] = [false, false]
  for (let now = 0; !isOpen && now < 20 * slowMs;) {
    const input = inputs.shift() ?? { type: 'tick' }
    if (input.type === 'tick') now = owner.nextDeadline()
    for (const effect of owner.step(input, now)) {
      if (effect.type === 'connect') nodes.set(effect.session, effect.node)
      if (effect.type === 'record') inputs.push({ type: 'recorded' })
      if (effect.type === 'answer') isOpen = true
      if (effect.type !== 'send') continue
      const { session, id, request } = effect
      if (request.type === 'hello') greetings.add(request.disk)
      const reply = request.type === 'hello' ? welcome : (REPLIES[request.type] ?? DONE)
      const answer = { type: 'reply', session, id, reply } as const
      if (nodes.get(session) === away) (isDead ? inputs : late).push(answer)
      else if (!isDead && request.type !== 'flush') inputs.push(answer)
      else {
        isDead = true
        inputs.push(...late.splice(0), { type: 'lost', session })
      }
    }
  }
  expect({ isOpen, greetings }).toEqual({ isOpen: true, greetings: new Set(['disk']) })
})

test.for([
  { firstDies: false, disk: 'old-disk' },
  { firstDies: true, disk: 'disk' },
])('a replica that is due to be set aside stays if it becomes the last: %o', (one) => {
  const copies = [self, away].map((node) => ({ ...copy, node, state: 'in-sync' as const }))
  const record = { ...volume, copies }
  const owner = new Owner({ ...sizes, self, epoch: 1n, record, slowMs, away: [away] }, 0)
  const welcome = { ...REPLIES.hello, mayBeAhead: true } as Reply
  const sessions = new Map<NodeId, number>()
  const inputs: OwnerInput[] = [{ type: 'begin', id: 1, operation: { type: 'open' } }]
  const late: OwnerInput[] = []
  const greetings: string[] = []
  let isDead = false
  for (let now = 0; greetings.length < 2 && now < 20 * slowMs;) {
    const input = inputs.shift() ?? { type: 'tick' }
    if (input.type === 'tick') now = owner.nextDeadline()
    for (const effect of owner.step(input, now)) {
      if (effect.type === 'connect') sessions.set(effect.node, effect.session)
      if (effect.type === 'record') inputs.push({ type: 'recorded' })
      if (effect.type === 'answer') inputs.push(...late.splice(0))
      if (effect.type === 'disconnect' && one.firstDies && !isDead) {
        isDead = true
        inputs.push({ type: 'lost', session: sessions.get(self)! })
      }
      if (effect.type !== 'send') continue
      const { session, id, request } = effect
      const reply = request.type === 'hello' ? welcome : (REPLIES[request.type] ?? DONE)
      const isLate = session === sessions.get(away)
      if (isLate && request.type === 'hello') greetings.push(request.disk)
      if (isLate || !isDead) (isLate ? late : inputs).push({ type: 'reply', session, id, reply })
    }
  }
  expect(greetings).toEqual(['disk', one.disk])
})
