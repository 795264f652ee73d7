/** Tests who becomes the primary of a replicated memory, and what it acknowledges. */
import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { type Draft, PAGE_BYTES, replicate } from '../../src/index.ts'
import { CALLS_WAITING_MAX, UPDATE_PAGES_MAX } from '../../src/replicated/constants.ts'
import { type Member, Members, MEMORY_BYTES } from '../kit/members.ts'

const code = (name: string): object => ({ code: `ERR_RAM_${name}` })
const PAGES = [0, 7, 255]
/** Half of the TTL. No lease expires meanwhile, unless a test lets time pass. */
const PATIENCE = { timeout: 30_000 }

/** Returns the counter, of which several pages have a copy. */
function count(draft: Draft): number {
  const [first = 0, ...others] = PAGES.map(
    (page) => draft.view(Float64Array, page * PAGE_BYTES, 1)[0],
  )
  expect(others, 'the image is torn').toEqual([first, first])
  return first
}

function increment(draft: Draft): number {
  const next = count(draft) + 1
  for (const page of PAGES) draft.view(Float64Array, page * PAGE_BYTES, 1)[0] = next
  return next
}

const isPrimary = ({ memory }: Member): boolean => memory.role === 'primary'

describe('a takeover', () => {
  it('keeps all acknowledged updates, and a returning member catches up', async () => {
    await using members = new Members()
    const [a, b] = await members.startAll(['a', 'b'])
    const counts = await Promise.all([1, 2, 3].map(() => a.memory.update(increment)))
    expect(counts).toEqual([1, 2, 3])
    await expect(b.memory.read(count)).rejects.toMatchObject({
      ...code('NOT_PRIMARY'),
      primary: 'a',
    })
    await a.kill()
    const again = await members.start('a')
    await members.during(b.memory.becomePrimary())
    expect(await members.during(b.memory.update(increment))).toBe(4)
    await b.memory.close() // This releases the lease, so no time has to pass.
    await again.memory.becomePrimary()
    await members.start('c')
    expect(await members.during(again.memory.read(count))).toBe(4)
  })

  it('is never made by an empty member, however long the holder is away', async () => {
    await using members = new Members()
    const [a, b] = await members.startAll(['a', 'b'])
    await a.memory.update(increment)
    b.setLeasesUp(false)
    await a.kill()
    const reset = { whenLost: 'reset' } as const
    const empty = [await members.start('a', reset), await members.start('c', reset)]
    await members.idle()
    expect(empty.map(({ memory }) => memory.role)).toEqual(['joining', 'joining'])
    b.setLeasesUp(true)
    await members.during(b.memory.becomePrimary())
    expect(await members.during(b.memory.read(count))).toBe(1)
  })

  it('is never made by a standby that has missed an update', async () => {
    await using members = new Members()
    const [a, b, stale] = await members.startAll(['a', 'b', 'c'])
    await a.memory.update(increment)
    stale.setDialing(false)
    await a.memory.update(increment)
    b.setLeasesUp(false)
    await a.kill()
    await members.idle()
    expect(stale.memory.role).toBe('joining')
    b.setLeasesUp(true)
    stale.setDialing(true)
    await members.during(b.memory.becomePrimary())
    expect(await members.during(b.memory.read(count))).toBe(2)
  })

  it('is made by the former primary if it is the only holder left', async () => {
    await using members = new Members()
    const [a, b] = await members.startAll(['a', 'b'])
    await a.memory.update(increment)
    await b.kill()
    a.setLeasesUp(false)
    await members.until(() => !isPrimary(a))
    await members.start('b')
    await members.idle()
    a.setLeasesUp(true)
    await members.during(a.memory.becomePrimary())
    expect(await members.during(a.memory.read(count))).toBe(1)
  })

  it.each([0, 1])('silences a primary that misses it, with standbysMin %i', async (standbysMin) => {
    await using members = new Members()
    const [a, ...others] = await members.startAll(['a', 'b', 'c'], { standbysMin })
    await a.memory.update(increment)
    a.stopClock()
    a.setLeasesUp(false)
    const b = await members.until(() => others.find(isPrimary))
    expect(await members.during(b.memory.update(increment))).toBe(2)
    expect(a.memory.role).toBe('primary')
    const late = Promise.allSettled([a.memory.update(increment), a.memory.read(count)])
    await members.idle()
    await members.during(a.memory.close())
    expect(await late).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }])
    expect(await b.memory.read(count)).toBe(2)
  })
})

describe('a primary', () => {
  it('that is killed is replaced long before its TTL, and all learn the address', async () => {
    await using members = new Members()
    const a = await members.start('a', { address: 'http://a' })
    const b = await members.start('b', { address: 'http://b' })
    const c = await members.start('c', { address: 'http://c' })
    await Promise.all([b.memory.ready(), c.memory.ready()])
    await vi.waitFor(() => expect(b.memory.primaryAddress).toBe('http://a'), PATIENCE)
    await expect(b.memory.read(count)).rejects.toMatchObject({
      primaryAddress: 'http://a',
      message: expect.stringMatching(/try http:..a$/),
    })
    await a.memory.update(increment)
    await a.kill()
    const next = await vi.waitUntil(() => [b, c].find(isPrimary), PATIENCE)
    expect(await next.memory.update(increment)).toBe(2)
    const addresses = (): unknown[] => [b, c].map(({ memory }) => memory.primaryAddress)
    const own = `http://${next.cluster.self}`
    await vi.waitFor(() => expect(addresses()).toEqual([own, own]), PATIENCE)
  })

  it('whose lease may not be seized, as in an older release, gets its TTL', async () => {
    await using members = new Members()
    const a = await members.start('a', {}, { isOld: true })
    const b = await members.start('b')
    await members.during(b.memory.ready())
    await a.memory.update(increment)
    const { validUntil } = a
    await a.kill()
    await members.during(b.memory.becomePrimary())
    expect(b.cluster.clock.now()).toBeGreaterThan(validUntil)
  })

  it('that its standby cannot reach, but that refuses nothing, stays', async () => {
    await using members = new Members()
    const [a, b] = await members.startAll(['a', 'b'])
    const { epoch } = await a.cluster.leases.read('ram/test')
    b.setDialing(false)
    await members.idle()
    expect(await a.cluster.leases.read('ram/test')).toMatchObject({ epoch, holder: 'a' })
  })

  it('goes on without a standby that does not answer, but not without the last', async () => {
    await using members = new Members()
    const [a, b, c] = await members.startAll(['a', 'b', 'c'])
    c.setReceiving(false)
    expect(await members.during(a.memory.update(increment))).toBe(1)
    await members.until(() => c.memory.role === 'joining')
    b.setReceiving(false)
    let isAnswered = false
    const waiting = a.memory.update(increment).finally(() => (isAnswered = true))
    await members.idle()
    expect([isAnswered, b.memory.role]).toEqual([false, 'standby'])
    for (const member of [b, c]) member.setReceiving(true)
    expect(await members.during(waiting)).toBe(2)
    await members.during(c.memory.ready())
  })

  it('that is the last holder closes only when the next member has caught up', async () => {
    await using members = new Members()
    const a = await members.start('a', { standbysMin: 0 })
    await a.memory.update(increment)
    const b = await members.start('b', { standbysMin: 0 }, { isReceiving: false })
    await members.idle()
    await members.until(() => b.isConnected)
    const closing = a.memory.close()
    await expect(a.memory.read(count)).rejects.toMatchObject(code('CLOSED'))
    await members.idle()
    b.setReceiving(true)
    await members.during(closing)
    await members.during(b.memory.becomePrimary())
    expect(await b.memory.read(count)).toBe(1)
  })
})

describe('without a standby', () => {
  it('calls wait, up to a limit, and an aborted one never runs', async () => {
    await using members = new Members()
    const { memory } = await members.start('a')
    const stop = new AbortController()
    const aborted = memory.update(increment, { signal: stop.signal })
    let settled = 0
    const note = (): number => settled++
    const calls = Array.from({ length: CALLS_WAITING_MAX - 2 }, () => memory.read(note))
    const last = memory.update(increment)
    await expect(memory.read(count)).rejects.toMatchObject(code('BUSY'))
    stop.abort(new Error('enough'))
    await expect(aborted).rejects.toThrow('enough')
    await members.idle()
    expect(settled).toBe(0)
    await members.start('b')
    expect(await members.during(last)).toBe(1)
    await Promise.all(calls)
  })

  it('an update that has run is neither acknowledged nor shown', async () => {
    await using members = new Members()
    const [a, b] = await members.startAll(['a', 'b'])
    const outcomes = Promise.allSettled([
      a.memory.update((draft) => (b.setDialing(false), increment(draft))),
      a.memory.read(count),
      a.memory.update((draft) => {
        throw new Error(`the count is ${count(draft)}`)
      }),
    ])
    await members.idle()
    a.setLeasesUp(false)
    expect(await members.during(outcomes)).toMatchObject(
      ['OUTCOME_UNKNOWN', 'NOT_PRIMARY', 'NOT_PRIMARY'].map((name) => ({ reason: code(name) })),
    )
    await members.start('c')
    await members.during(b.memory.becomePrimary())
    expect(await members.during(b.memory.read(count))).toBe(0)
  })
})

it('puts no more changes into one checkpoint than a holder can apply atomically', async () => {
  await using members = new Members()
  const step = UPDATE_PAGES_MAX * PAGE_BYTES
  const [{ memory }] = await members.startAll(['a', 'b'], { bytes: step })
  let isAnswered = false
  const large = memory.update((draft) => void draft.view(Uint8Array, 0, step).fill(1))
  void large.then(() => (isAnswered = true))
  expect(await memory.read(() => isAnswered)).toBe(true)
})

describe('after the death of all holders', () => {
  it('the loss is reported, unless the members ask for a reset', async () => {
    await using members = new Members()
    const first = await members.startAll(['a', 'b'])
    await first[0].memory.update(increment)
    await Promise.all(first.map((member) => member.kill()))
    const second = [await members.start('a'), await members.start('b')]
    for (const member of second) {
      await expect(members.during(member.memory.becomePrimary())).rejects.toMatchObject(
        code('LOST'),
      )
      await expect(member.memory.read(count)).rejects.toMatchObject(code('LOST'))
      await expect(member.memory.ready()).rejects.toMatchObject(code('LOST'))
    }
    await Promise.all(second.map((member) => member.kill()))
    const events: unknown[] = []
    const { memory } = await members.start('a', { whenLost: 'reset' })
    memory.addEventListener('reset', ({ detail }) => events.push(detail))
    await members.during(memory.becomePrimary())
    const late = await members.start('b', { whenLost: 'reset' })
    await members.during(late.memory.ready())
    expect([events, memory.resets, late.memory.resets]).toEqual([[{ resets: 1 }], 1, 1])
    expect(await memory.update(increment)).toBe(1)
  })

  it('nothing counts as lost if nothing was acknowledged', async () => {
    await using members = new Members()
    await (await members.start('a')).kill()
    const all = await members.startAll(['a', 'b'])
    expect(await all.find(isPrimary)?.memory.update(increment)).toBe(1)
  })
})

it('refuses another size, a second member in one process, and a foreign lease', async () => {
  await using members = new Members()
  const [{ cluster }] = await members.startAll(['a', 'b'])
  const { memory } = await members.start('c', { bytes: 2 * MEMORY_BYTES })
  await expect(memory.becomePrimary()).rejects.toMatchObject(code('REGION'))
  const options = { cluster, bytes: MEMORY_BYTES }
  await expect(replicate({ ...options, name: 'test' })).rejects.toMatchObject(code('BUSY'))
  const tooLong = replicate({ ...options, name: 'other', address: 'x'.repeat(257) })
  await expect(tooLong).rejects.toThrow('address must have at most 256 bytes, got 257')
  await cluster.leases.acquire('ram/other', {
    ttlMs: 60_000,
    record: Uint8Array.of(1),
    expectVersion: 0n,
  })
  await using other = await replicate({ ...options, name: 'other' })
  await expect(other.becomePrimary()).rejects.toMatchObject(code('FRAME'))
})

it('answers in order through random faults under concurrent writers', async () => {
  const ids = ['a', 'b', 'c'] as const
  const kinds = fc.constantFrom('kill', 'leases', 'dialing', 'clock')
  const faults = fc.array(fc.tuple(kinds, fc.nat(2)), { minLength: 4, maxLength: 8 })
  const property = fc.property(faults, async (list) => {
    await using members = new Members()
    const all: Member[] = [...(await members.startAll(ids))]
    const answers: number[] = []
    const unexpected: unknown[] = []
    const write = async ({ memory }: Member): Promise<void> => {
      while (memory.role !== 'closed') {
        try {
          await memory.becomePrimary()
          const highest = answers.reduce((one, other) => Math.max(one, other), 0)
          const answer = await memory.update(increment)
          if (answer <= highest || answers.includes(answer)) unexpected.push(answer)
          answers.push(answer)
        } catch (error) {
          const known = /^ERR_RAM_(?:CLOSED|NOT_PRIMARY|OUTCOME_UNKNOWN)$/
          if (!known.test(String((error as { code?: string }).code))) unexpected.push(error)
        }
      }
    }
    const writers = [...all, ...all].map(write)
    const progress = async (): Promise<void> => {
      const { length } = answers
      await members.until(() => answers.length > length + 2 || unexpected.length > 0)
    }
    for (const [kind, index] of list) {
      const member = all[index] as Member
      if (kind === 'clock') member.stopClock()
      if (kind === 'dialing') member.setDialing(false)
      else if (kind !== 'kill') member.setLeasesUp(false)
      if (kind !== 'kill') await members.idle()
      member.setDialing(true)
      member.setLeasesUp(true)
      if (kind === 'kill' || kind === 'clock') {
        await member.kill()
        const again = await members.start(member.cluster.self)
        all[index] = again
        writers.push(write(again), write(again))
      }
      await progress()
    }
    await Promise.all([...all.map((member) => member.kill()), ...writers])
    expect(unexpected).toEqual([])
  })
  await fc.assert(property, { numRuns: shortOrLong(3, 100), endOnFailure: true })
})
