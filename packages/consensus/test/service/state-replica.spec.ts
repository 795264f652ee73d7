/** Tests the replicated state machine: commands, restarts, lost directories and faulty members. */
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, test } from 'vitest'
import { Member } from '../../src/consensus.ts'
import { COMMAND_BYTES_MAX, STATE_SAVE_HEIGHTS, SUBMISSIONS_MAX } from '../../src/constants.ts'
import { createPlatform } from '../../src/create-consensus.ts'
import * as api from '../../src/index.ts'
import { STATE_KEY } from '../../src/service/state-machine.ts'
import { hashOfState } from '../../src/service/state.ts'
import { code } from '../group-kit.ts'
import { Replicas, TOTAL } from './replica-kit.ts'

const stateOf = (total: number): string => JSON.stringify({ total })

describe('commands', () => {
  test('concurrent commands of all members each take effect once, in one order', async () => {
    const replicas = await new Replicas(4).start()
    const calls = Array.from({ length: 40 }, (_, at) => replicas.submit(at % 4, 1))
    const receipts = await replicas.group.run(Promise.all(calls))
    expect(new Set(receipts.map(({ result }) => result)).size).toBe(40)
    expect(replicas.all.map(({ state }) => state.json)).toEqual(Array(4).fill(stateOf(40)))
    expect(replicas.events[0]).toHaveLength(4)
    expect(replicas.events[3]).toMatchObject(
      replicas.events[0]!.map(([type, detail]) => [type, { ...detail, certificate: {} }]),
    )
    const roster = api.checkLineage(replicas.at(1).lineage())
    const { data } = api.checkDecisionCertificate(receipts[0]!.certificate, roster)
    expect(JSON.parse(Buffer.from(data).toString())).toMatchObject({ commands: Array(10).fill(1) })
    expect(replicas.group.clock.pendingCount).toBe(0)
  })

  test('of two commands that exclude each other, one is rejected', async () => {
    const replicas = await new Replicas(4).start()
    await replicas.group.run(replicas.submit(0, 5))
    const ends = await replicas.group.run(
      Promise.allSettled([1, 2].map((at) => replicas.submit(at, -5))),
    )
    expect(ends.filter((it) => 'reason' in it)).toMatchObject([
      {
        reason: {
          ...code('REJECTED'),
          message: expect.stringMatching(/approve returned false/) as string,
        },
      },
    ])
  })

  test('a member that lags rejects nothing on its old state', async () => {
    const replicas = await new Replicas(4).start()
    replicas.link('disconnect', 3)
    await replicas.group.run(replicas.submit(0, 5))
    const call = replicas.submit(3, -5)
    await replicas.group.clock.advance(10_000)
    replicas.link('connect', 3)
    expect(await replicas.group.run(call)).toMatchObject({ result: 0 })
  })

  test('a busy member does not starve a slow one', async () => {
    const replicas = await new Replicas(4).start()
    const { clock, machines } = replicas.group
    for (const [at, { transport }] of machines.entries()) {
      const send = transport.send.bind(transport)
      transport.send = (...args) =>
        Boolean(clock.schedule(clock.now() + (at === 3 ? 100 : 10), () => send(...args)))
    }
    let isDone = false
    const keepBusy = async (at: number): Promise<void> => {
      for (let count = 0; count < 8; count++) if (!isDone) await replicas.submit(at, 1)
    }
    const slow = replicas.submit(3, 0).finally(() => (isDone = true))
    const [{ height }] = await replicas.group.run(Promise.all([slow, keepBusy(0), keepBusy(1)]))
    expect(height).toBeLessThan(8n)
  })

  test('a command that throws, or leaves what is not JSON, changes nothing', async () => {
    const cause = new Error('unlucky')
    const replicas = await new Replicas(1, {
      initial: { total: 0 },
      apply(state, amount) {
        state.total += 12 / amount
        if (amount === 13) throw cause
        return state.total
      },
    }).start()
    const calls = [1, 13, 2, 0, 3].map((amount) => replicas.submit(0, amount))
    expect(await replicas.group.run(Promise.allSettled(calls))).toMatchObject([
      { value: { result: 12 } },
      { reason: { ...code('REJECTED'), cause } },
      { value: { result: 18 } },
      { reason: { cause: { message: 'state.total must be a JSON value, got Infinity' } } },
      { value: { result: 22 } },
    ])
  })

  test.each([
    [
      { apply: (state: { total: number }) => (state.total = Math.random()) },
      /must be deterministic/,
    ],
    [{ apply: () => Promise.reject(new Error('late')) }, /apply must be synchronous/],
    [{ approve: async () => true }, /approve must be synchronous/],
    [{ approve: () => 'yes' }, /approve must be a boolean/],
  ])('wrong rules reject the command and name the mistake: %#', async (rules, message) => {
    const replicas = await new Replicas(1, { ...TOTAL, ...(rules as object) }).start()
    await expect(replicas.group.run(replicas.submit(0, 1))).rejects.toThrow(message)
    await replicas.ready(0)
    expect(replicas.at(0).state.json).toBe(stateOf(0))
  })

  test('a member with another apply reports it, and stops when the others decide', async () => {
    const replicas = new Replicas(4)
    replicas.rules[3] = { ...TOTAL, apply: (state, amount) => (state.total += 2 * amount) }
    await replicas.start()
    await replicas.group.run(replicas.submit(0, 1))
    expect(replicas.events[3]).toMatchObject([
      ['approve:error', {}],
      ['error', code('DIVERGED')],
    ])
    expect([replicas.at(3).status.phase, replicas.at(3).state.json]).toEqual(['failed', stateOf(0)])
    await expect(replicas.submit(3, 1)).rejects.toMatchObject({
      ...code('CLOSED'),
      cause: code('DIVERGED'),
    })
  })

  test('calls wait up to their limit, and end with an abort or a stop', async () => {
    const replicas = await new Replicas(4).start([0])
    const aborting = new AbortController()
    const aborted = replicas.at(0).submit('7', aborting)
    const calls = Array.from({ length: SUBMISSIONS_MAX - 1 }, () => replicas.submit(0, 1))
    await expect(replicas.submit(0, 1)).rejects.toMatchObject(code('BUSY'))
    aborting.abort(new Error('enough'))
    await expect(aborted).rejects.toThrow('enough')
    await replicas.start([1, 2, 3])
    await replicas.group.run(Promise.all(calls))
    expect(replicas.at(0).state.json).toBe(stateOf(SUBMISSIONS_MAX - 1))
    const late = expect(replicas.submit(0, 1)).rejects.toMatchObject(code('CLOSED'))
    await replicas.stop(0)
    await late
  })

  test('commands of the greatest size get a change each', async () => {
    const replicas = await new Replicas(1, { initial: { total: 0 }, apply: () => 0 }).start()
    const calls = [1, 2].map(() => replicas.submit(0, 'x'.repeat(COMMAND_BYTES_MAX - 2)))
    expect(await replicas.group.run(Promise.all(calls))).toMatchObject([
      { height: 1n },
      { height: 2n },
    ])
  })
})

describe('directories', () => {
  test.each([false, true])(
    'a restart applies only what follows a sound saved state: %s',
    async (incremental) => {
      let applied = 0
      const apply: typeof TOTAL.apply = (...args) => (applied++, TOTAL.apply(...args))
      const replicas = await new Replicas(1, { ...TOTAL, apply, incremental }).start()
      const total = STATE_SAVE_HEIGHTS + 2
      for (let count = 0; count < total; count++) await replicas.group.run(replicas.submit(0, 1))
      const restart = async (): Promise<unknown> => {
        applied = 0
        await replicas.start()
        return [applied, replicas.at(0).state.json]
      }
      expect(await restart()).toEqual([2, stateOf(total)])
      const saved = replicas.files[0]!.get('state')!
      saved[saved.length - 2]! ^= 1
      expect(await restart()).toEqual([total, stateOf(total)])
      expect(replicas.events[0]).toHaveLength(total)
    },
  )

  test.each([3, 4])(
    '%i members lose their directories in turn, and vote only later',
    async (count) => {
      const replicas = await new Replicas(count).start()
      for (let loss = 0; loss <= count; loss++) {
        const at = loss % count
        await replicas.group.run(replicas.submit(at, 1))
        const openHeight = await replicas.wipe(at)
        await replicas.start([at])
        await replicas.ready(at)
        expect(replicas.at(at).state.json).toBe(stateOf(loss + 1))
        expect(replicas.votedAt(at)[0]).toBe(openHeight + 1)
      }
    },
  )

  test.each([false, true])(
    'a rolling restart that waits for ready loses no command, with lost directories: %s',
    async (isLost) => {
      const replicas = await new Replicas(4, { ...TOTAL, incremental: true }).start()
      const calls: Promise<api.Receipt<unknown>>[] = []
      for (const at of [0, 1, 2, 3]) {
        // The other members are in the middle of their commands when this one stops.
        calls.push(...[1, 2, 3].map((step) => replicas.submit((at + step) % 4, 1)))
        await replicas.group.run(Promise.race(calls.slice(-3)))
        void Promise.allSettled(calls)
        if (isLost) await replicas.wipe(at)
        await replicas.start([at])
        await replicas.ready(at)
      }
      const ends = await replicas.group.run(Promise.allSettled(calls))
      const results = ends.flatMap((end) => ('value' in end ? [end.value.result as number] : []))
      await replicas.ready(0)
      const { total } = replicas.at(0).state.frozen as { total: number }
      expect(results.length).toBeGreaterThanOrEqual(4)
      expect(new Set(results).size).toBe(results.length)
      expect(total).toBeGreaterThanOrEqual(Math.max(...results))
      expect(total).toBeLessThanOrEqual(calls.length)
    },
  )

  test('an emptied member waits for a slow one instead of signing the open height', async () => {
    const replicas = await new Replicas(4).start()
    await replicas.group.run(replicas.submit(0, 1))
    replicas.link('disconnect', 3)
    const openHeight = await replicas.wipe(0)
    await replicas.start([0])
    replicas.link('disconnect', 3)
    const call = replicas.submit(1, 1)
    await replicas.group.clock.advance(30_000)
    expect(replicas.at(0).status).toMatchObject({ phase: 'rejoining', height: 1n })
    expect(replicas.votedAt(0)).toEqual([])
    replicas.link('connect', 3)
    await replicas.group.run(call)
    await replicas.ready(0)
    expect(replicas.votedAt(0)[0]).toBeGreaterThan(openHeight)
  })

  test('three emptied members found no second log while the fourth has the first', async () => {
    const replicas = await new Replicas(4).start()
    await replicas.group.run(replicas.submit(0, 1))
    for (const at of [0, 1, 2]) await replicas.wipe(at)
    await replicas.stop(3)
    await replicas.start([0, 1, 2])
    await replicas.group.clock.advance(10_000)
    expect(replicas.at(0).status.phase).toBe('founding')
    await replicas.start([3])
    await replicas.group.clock.advance(10_000)
    expect([replicas.at(0).status.phase, replicas.at(0).state.json]).toEqual([
      'rejoining',
      stateOf(1),
    ])
  })

  test('a failed write stops the member, and its calls name the cause', async () => {
    const replicas = await new Replicas(1).start()
    const cause = new Error('the disk is full')
    replicas.group.machines[0]!.votes.beforeWrite = () => Promise.reject(cause)
    await expect(replicas.group.run(replicas.submit(0, 1))).rejects.toThrow(
      'has failed: the disk is full',
    )
    expect(replicas.events[0]).toEqual([['error', cause]])
  })
})

describe('a Byzantine member', () => {
  /** Replaces the last of four members by one that proposes what the test says. */
  async function startWithLiar(): Promise<{ replicas: Replicas; liar: Member }> {
    const replicas = await new Replicas(4).start()
    const { group } = replicas
    const { genesis } = replicas.at(3).lineage()
    await replicas.stop(3)
    replicas.link('connect', 3)
    const defer = (callback: () => void): void => void group.clock.schedule(0, callback)
    const deps = { ...group.machines[3]!, clock: group.clock, random: createSeededRandom(1) }
    const liar = new Member(deps, { genesis }, { ...createPlatform(), defer })
    await liar.start()
    return { replicas, liar }
  }

  test('gets nothing decided but valid commands and its own seat', async () => {
    const { replicas, liar } = await startWithLiar()
    const { group } = replicas
    const seat = api.createSeat({ ...group.machines[0]!, votes: group.newVotes() })
    const transition = (amount: number, total: number): string =>
      JSON.stringify({ commands: [amount], state: hashOfState(stateOf(total)) })
    const texts = ['{', 'null', transition(-1, -1), transition(1, 2)]
    const changes = [
      ...texts.map((text) => ({ key: STATE_KEY, data: Buffer.from(text) })),
      { key: 'other', data: new Uint8Array() },
      api.encodeMemberChange({ type: 'remove', node: group.node(0) }),
      api.encodeMemberChange({ type: 'seat', seat }),
    ]
    for (const change of changes) {
      await expect(group.run(liar.decide(change))).rejects.toMatchObject(code('REJECTED'))
    }
    await group.run(liar.decide({ key: STATE_KEY, data: Buffer.from(transition(1, 1)) }))
    expect(await group.run(replicas.submit(0, 1))).toMatchObject({ height: 2n, result: 2 })
  })

  test('cannot take every height by proposing ahead', async () => {
    const { replicas, liar } = await startWithLiar()
    const data = Buffer.from(JSON.stringify({ commands: [], state: hashOfState(stateOf(0)) }))
    const flood = Array.from({ length: 12 }, (_, at) =>
      liar.decide({ key: STATE_KEY, data }, { after: BigInt(at) }),
    )
    void Promise.allSettled(flood)
    const { height } = await replicas.group.run(replicas.submit(0, 1))
    expect(height).toBeLessThan(5n)
  })

  test('delays only one change by claiming turns that it does not use', async () => {
    const { replicas } = await startWithLiar()
    const { group } = replicas
    await group.run(replicas.submit(0, 1))
    for (let count = 0; count < 3; count++) {
      for (const at of [0, 1, 2])
        group.machines[3]!.transport.send(group.node(at), Uint8Array.of(0xfd, 9))
      await group.run(replicas.submit(0, 1))
    }
    expect(group.clock.now()).toBe(1_000)
  })
})
