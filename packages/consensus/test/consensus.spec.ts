/** Tests decisions and membership changes through the public API. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { DAY_MS, HOUR_MS, TURN_MESSAGES_MAX } from '../src/constants.ts'
import { decodeMessage, encodeMessage, type Message } from '../src/core/messages.ts'
import * as api from '../src/index.ts'
import { change, code, Group } from './group-kit.ts'

async function keysOf(consensus: api.Consensus, after = 0n): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of consensus.decisions({ after, until: consensus.status.height }))
    keys.push(key)
  return keys
}

const errorOf = (consensus: api.Consensus): Promise<Error> =>
  new Promise((resolve) => consensus.addEventListener('error', ({ detail }) => resolve(detail)))

describe('decisions', () => {
  test.each([
    [1, 1, 0],
    [2, 2, 0],
    [3, 2, 0],
    [4, 3, 1],
    [5, 4, 1],
    [6, 4, 1],
    [7, 5, 2],
  ])(
    '%i members and a follower agree on one order, and leave no timer running',
    async (count, quorum, liarsMax) => {
      const group = await new Group(count, 1).start()
      await group.run(
        Promise.all(group.machines.map((_, at) => group.at(at).decide(change(`${at}`)))),
      )
      expect(group.at(count).status).toMatchObject({ quorum, liarsMax, role: 'follower' })
      expect(await keysOf(group.at(0))).toHaveLength(count + 1)
      expect(await keysOf(group.at(count))).toEqual(await keysOf(group.at(0)))
      expect([group.clock.now(), group.clock.pendingCount]).toEqual([0, 0])
    },
  )

  test('a lagging node catches up on an idle log even if it missed all greetings', async () => {
    const group = await new Group(4, 1).start([0, 1, 2, 3])
    await group.run(group.at(0).decide(change('key')))
    await group.clock.advance(HOUR_MS)
    let isLossy = true
    for (const { transport } of group.machines.slice(0, 4)) {
      const send = transport.send.bind(transport)
      transport.send = (...args) => !isLossy && send(...args)
    }
    await group.start([4])
    await group.clock.advance(10_000)
    isLossy = false
    await group.clock.advance(HOUR_MS)
    expect(await keysOf(group.at(4))).toEqual(['key'])
    expect(group.clock.pendingCount).toBe(0)
  })

  test('only one of several concurrent changes to a key wins, even if they are equal', async () => {
    const group = await new Group(4).start()
    const calls = [0, 0, 1].map((at) => group.at(at).decide(change('key')))
    const lost = (await group.run(Promise.allSettled(calls))).filter((it) => 'reason' in it)
    expect(lost).toMatchObject([{ reason: code('SUPERSEDED') }, { reason: code('SUPERSEDED') }])
    await group.run(group.at(1).decide(change('key')))
  })

  test('an approval that takes an hour blocks nothing else, and survives restarts', async () => {
    const group = await new Group(4).start()
    const person = Promise.withResolvers<boolean>()
    const signals: AbortSignal[] = []
    group.machines[2]!.approve = async ({ key }) => key !== 'slow' || person.promise
    group.machines[1]!.approve = async ({ key }) => key !== 'slow'
    group.machines[3]!.approve = (_, { signal }) => new Promise(() => signals.push(signal))
    const slow = group.at(0).decide(change('slow'))
    await group.run(group.at(0).decide(change('quick')))
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, true])
    await group.start([2])
    for (const machine of group.machines) machine.skewMs = HOUR_MS
    await group.clock.advance(5_000)
    expect(group.at(2).pending()).toMatchObject([
      { key: 'slow', approvedBy: [group.node(0)], rejectedBy: [group.node(1)] },
    ])
    group.machines[3]!.approve = async () => true
    await group.start([3])
    person.resolve(true)
    expect(await group.run(slow)).toMatchObject({ height: 2n, proposer: group.node(0) })
  })

  test('a proposal fails on too many rejections, and expires without enough votes', async () => {
    const group = await new Group(4).start()
    group.machines[1]!.approve = async () => false
    group.machines[2]!.approve = () => Promise.reject(new Error('broken'))
    group.at(2).addEventListener('approve:error', () => {})
    await expect(group.run(group.at(0).decide(change('a')))).rejects.toMatchObject({
      ...code('REJECTED'),
      rejectedBy: [group.node(1), group.node(2)],
    })
    await group.at(2).stop()
    const call = group.at(0).decide(change('a'), { expiresAt: group.clock.unixMs() + 5_000 })
    await expect(group.run(call)).rejects.toMatchObject(code('EXPIRED'))
    expect(group.clock.pendingCount).toBe(0)
  })

  test('aborting does not withdraw a proposal, and proposing again decides it once', async () => {
    const group = await new Group(2).start()
    const options = { after: 0n, expiresAt: group.clock.unixMs() + DAY_MS }
    const aborting = new AbortController()
    const call = group.at(0).decide(change('a'), { ...options, signal: aborting.signal })
    aborting.abort(new Error('enough'))
    await expect(group.run(call)).rejects.toThrow('enough')
    await group.start()
    expect(await group.run(group.at(0).decide(change('a'), options))).toMatchObject({ height: 1n })
    await expect(group.run(group.at(0).decide(change('a', 1), options))).rejects.toMatchObject(
      code('SUPERSEDED'),
    )
  })

  test('an unreachable leader causes no delay, and catches up 64 heights at a time', async () => {
    const group = await new Group(3).start()
    for (const at of [0, 1]) group.links.disconnect(group.node(at), group.node(2))
    for (let at = 0; at < 65; at++) await group.run(group.at(0).decide(change(`${at}`)))
    const answers: number[] = []
    group.machines[2]!.transport.addEventListener('message', ({ detail }) => {
      const message = decodeMessage(detail.message)
      if (message.type === 'decided') answers.push(message.heights.length)
    })
    group.links.connect(group.node(0), group.node(2))
    await group.clock.advance(0)
    expect(await keysOf(group.at(2), 63n)).toEqual(['63', '64'])
    expect([group.clock.now(), answers]).toEqual([0, [64, 1]])
  })

  test("clock skew stops the log's time from advancing, but not its decisions", async () => {
    const group = await new Group(2).start()
    const { decidedAt } = await group.run(group.at(0).decide(change('a')))
    group.machines[0]!.skewMs = HOUR_MS
    group.machines[1]!.skewMs = DAY_MS
    expect(await group.run(group.at(0).decide(change('b')))).toMatchObject({ decidedAt })
  })

  test('stopping ends readers and rejects calls', async () => {
    const group = await new Group(2).start([0])
    const reader = group.at(0).decisions()[Symbol.asyncIterator]().next()
    const call = expect(group.at(0).decide(change('a'))).rejects.toMatchObject(code('CLOSED'))
    await group.at(0)[Symbol.asyncDispose]()
    await call
    expect(await reader).toMatchObject({ done: true })
    await expect(group.at(0).start()).rejects.toMatchObject(code('CLOSED'))
  })

  test('arguments are accepted at their limits and rejected beyond them', async () => {
    const group = await new Group(1).start()
    const decide: api.Consensus['decide'] = (...args) => group.run(group.at(0).decide(...args))
    const expiresAt = group.clock.unixMs() + 30 * DAY_MS
    await decide(change('k'.repeat(256)), { expiresAt })
    await expect(decide(change('k'.repeat(257)))).rejects.toThrow(/^change.key/)
    await expect(decide(change('k'), { expiresAt: expiresAt + 1 })).rejects.toThrow(/^expiresAt/)
    await decide({ key: 'k', data: new Uint8Array(65_459) })
    await expect(decide({ key: 'k', data: new Uint8Array(65_460) })).rejects.toThrow(/not 65537/)
    await expect(decide({ key: 'k', data: 'text' as never })).rejects.toThrow(TypeError)
    await expect(decide(change(api.MEMBERS_KEY))).rejects.toThrow(RangeError)
    const calls = Array.from({ length: 1_025 }, (_, at) => group.at(0).decide(change(`${at}`)))
    const ends = await group.run(Promise.allSettled(calls))
    expect(ends.filter((it) => 'reason' in it)).toMatchObject([{ reason: code('BUSY') }])
  })

  test.each([
    [0, 1],
    [1, 0],
  ])('%i messages over the per-turn limit: %i responses', async (past, count) => {
    const group = await new Group(1, 1).start([0])
    await group.run(group.at(0).decide(change('a')))
    const { transport } = group.machines[1]!
    const answers: Message[] = []
    transport.addEventListener('message', ({ detail }) =>
      answers.push(decodeMessage(detail.message)),
    )
    for (let at = 1; at < TURN_MESSAGES_MAX + past; at++)
      transport.send(group.node(0), Uint8Array.of(0))
    transport.send(group.node(0), encodeMessage({ type: 'ask', height: 1 }))
    await group.clock.advance(0)
    expect(answers).toHaveLength(count)
  })
})

describe('errors', () => {
  function catchWarnings(): () => unknown[] {
    const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => spy.mockRestore())
    return () => spy.mock.calls.map(([message]) => message)
  }

  test('what approve throws is the cause of the rejection, and an event or a warning', async () => {
    const warnings = catchWarnings()
    const group = await new Group(2).start()
    const cause = new Error('broken')
    const heard: Error[] = []
    for (const machine of group.machines) machine.approve = () => Promise.reject(cause)
    group.at(0).addEventListener('approve:error', ({ detail }) => heard.push(detail))
    await expect(group.run(group.at(0).decide(change('a')))).rejects.toMatchObject({
      ...code('REJECTED'),
      message: expect.stringMatching(/: broken$/) as string,
      cause,
    })
    await expect(group.run(group.at(0).decide(change('b')))).rejects.toMatchObject({ cause })
    expect(heard).toEqual([cause, cause])
    expect(warnings()).toEqual(['nothing listens to the consensus event "approve:error": broken'])
  })

  test('a failure that nobody listens to is a warning, and every later call names it', async () => {
    const warnings = catchWarnings()
    const group = await new Group(1).start()
    group.machines[0]!.votes.beforeWrite = () => Promise.reject(new Error('full'))
    const task = { program: 'p', input: new Uint8Array() }
    const message = 'the member has failed: full'
    await expect(group.run(group.at(0).decide(change('a')))).rejects.toThrow(message)
    await expect(group.at(0).verifyFinally(task)).rejects.toThrow(message)
    await expect(group.at(0).start()).rejects.toThrow(message)
    expect(warnings()).toEqual(['nothing listens to the consensus event "error": full'])
  })

  test('a member says that it is not started, and refuses the store of a running one', async () => {
    const warnings = catchWarnings()
    const { machines, genesis } = new Group(1)
    const create = (): api.Consensus => api.createConsensus(machines[0]!, { genesis })
    const [first, second] = [create(), create()]
    await expect(first.decide(change('a'))).rejects.toThrow('not started: await start() first')
    first.lastState()
    expect(warnings()).toEqual(['lastState() of a member knows only the genesis before start()'])
    await first.start()
    await expect(second.start()).rejects.toThrow('the vote store is in use')
    await first.stop()
    await using third = create()
    await third.start()
    expect(await third.decide(change('a'))).toMatchObject({ height: 1n })
  })
})

describe('members', () => {
  test('join and leave by decision, which an outsider can verify from the genesis', async () => {
    const group = await new Group(1, 1).start()
    const seat = api.decodeSeat(api.encodeSeat(api.createSeat(group.machines[1]!)))
    await group.run(group.at(1).decide(api.encodeMemberChange({ type: 'seat', seat })))
    expect([0, 1].map((at) => group.at(0).trustOf(group.node(at)))).toEqual([100, 10])
    await group.run(
      group.at(0).decide(api.encodeMemberChange({ type: 'remove', node: group.node(0) })),
    )
    for (const key of 'ab') await group.run(group.at(0).decide(change(key)))
    await group.start()
    const { certificate } = await group.run(group.at(0).decide(change('c')))
    expect(group.at(0).trustOf(group.node(0))).toBeUndefined()
    const lineage = api.decodeLineage(api.encodeLineage(group.at(0).lineage()))
    const read = api.decodeDecisionCertificate(api.encodeDecisionCertificate(certificate))
    const check = (changes: typeof lineage.changes): api.Entry =>
      api.checkDecisionCertificate(read, api.checkLineage({ ...lineage, changes }))
    expect(check(lineage.changes)).toMatchObject(change('c'))
    expect(() => check(lineage.changes.slice(1))).toThrow(api.UnprovenError)
    expect(() => check(lineage.changes.slice(0, 1))).toThrow(api.UnprovenError)
    await expect(
      group.at(1).decide(api.encodeMemberChange({ type: 'remove', node: group.node(1) })),
    ).rejects.toThrow(/last member/)
  })

  test.each(['was away', 'lost its folder'])('a founder that %s gets a vote key', async (what) => {
    const group = new Group(3)
    const founders = [...group.genesis.founders.slice(0, 2), group.node(2)]
    if (what === 'was away') group.genesis = api.foundLog({ name: 'test', founders })
    else group.machines[2]!.votes = group.newVotes()
    await group.start()
    expect(group.at(2).status.role).toBe('unseated')
    const seat = api.createSeat(group.machines[2]!)
    await group.run(group.at(2).decide(api.encodeMemberChange({ type: 'seat', seat })))
    await group.at(0).stop()
    await group.run(group.at(2).decide(change('a')))
    expect(group.at(2).trustOf(group.node(2))).toBe(100)
  })

  test('a member stops when it sees its own vote that it has no record of', async () => {
    const group = await new Group(2).start()
    await group.run(group.at(0).decide(change('a')))
    group.links.disconnect(group.node(0), group.node(1))
    group.machines[1]!.votes.heights.length = 1
    await group.start([1])
    group.links.connect(group.node(0), group.node(1))
    expect((await group.run(errorOf(group.at(1)))).message).toMatch(/restored or copied/)
  })

  test('a member whose disk fails stops before sending its vote', async () => {
    const group = await new Group(2).start()
    const cause = new Error('full')
    group.machines[0]!.votes.beforeWrite = () => Promise.reject(cause)
    const error = errorOf(group.at(0))
    await expect(group.run(group.at(0).decide(change('a')))).rejects.toMatchObject({ cause })
    expect(await error).toBe(cause)
    expect(await group.machines[1]!.votes.read(1)).toEqual([])
  })

  test('a new log continues from the last state, in new directories', async () => {
    const group = await new Group(4).start()
    await group.run(group.at(0).report(group.lie(1)))
    const previous = group.at(0).lastState()
    const [first, second] = [group.machines[0]!, group.machines[1]!]
    const old = first.votes
    for (const machine of [first, second]) machine.votes = group.newVotes()
    group.genesis = api.foundLog({
      name: 'test',
      founders: [first, second].map(api.createSeat),
      previous,
    })
    await group.start([0, 1])
    expect(await group.run(group.at(0).decide(change('a')))).toMatchObject({ height: 1n })
    expect([0, 1, 2].map((at) => group.at(0).trustOf(group.node(at)))).toEqual([100, 0, undefined])
    first.votes = old
    await expect(group.start([0])).rejects.toMatchObject(code('FOLDER'))
  })
})
