import type { Mutation } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { RANGE_ITEMS_MAX } from '../../../src/core/server/primary-server.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../../../src/core/protocol/model.ts'
import { CLIENT, GROUP, NOT_LEADER, OTHER, SELF, ServerScene } from './primary-server-kit.ts'
import { decodeRequests, encodeCommand, encodeRequests } from '../../../src/wire.ts'
import { bytes, put, transact } from '../state/state-kit.ts'

const ALL_ITEMS = { type: 'range', range: { prefix: '' }, limit: 10 } as const
const linearizable = { ...ALL_ITEMS, isLinearizable: true }
const local = { ...ALL_ITEMS, isLinearizable: false }
const OPEN: PrimaryRequest = { type: 'open-session' }
const ATTACH: PrimaryRequest = {
  type: 'attach',
  candidate: { raftId: 'client/1', maySteer: true, uptimeMs: 0 },
}
const DEMOTE: PrimaryRequest = { type: 'change-members', change: { type: 'demote', node: OTHER } }

function execute(session: number, sequence: number, ...success: Mutation[]): PrimaryRequest {
  const operation = transact(...success)
  return { type: 'execute', session, sequence, answeredBelow: sequence, operation }
}

function failed(code: string): unknown {
  return { type: 'failed', why: { code } }
}

function opened(scene: ServerScene): number {
  const key = scene.ask(OPEN)
  scene.apply()
  const answer = scene.answer(key)
  if (answer?.type !== 'session') throw new Error('no session')
  return answer.session
}

function keysIn(answer: PrimaryAnswer | undefined): readonly string[] | undefined {
  return answer?.type === 'range' ? answer.items.map(({ key }) => key) : undefined
}

describe('a member that is not the leader', () => {
  it.each<PrimaryRequest>([
    OPEN,
    execute(1, 1, put('a')),
    ATTACH,
    DEMOTE,
    { type: 'keep-alive', leaseId: 1n },
  ])('redirects to the leader, and proposes nothing: $type', (request) => {
    const scene = new ServerScene()
    expect(scene.answer(scene.ask(request))).toEqual(NOT_LEADER)
    scene.follow(1, OTHER)
    scene.reason = 'whatever the policy says'
    expect(scene.answer(scene.ask(request))).toEqual({
      type: 'failed',
      why: { code: 'not-leader', leader: OTHER },
    })
    expect(scene.asked).toEqual([])
    expect([scene.proposals, scene.rounds]).toEqual([[], []])
  })

  it('never redirects to itself', () => {
    const scene = new ServerScene()
    scene.lead(1)
    const key = scene.ask({ type: 'keep-alive', leaseId: 1n })
    expect(scene.answer(key)).toEqual(NOT_LEADER)
  })
})

describe('an operation', () => {
  it('is answered when it is applied', () => {
    const scene = ServerScene.inCharge()
    const session = opened(scene)
    const request = execute(session, 1, put('a'))
    const key = scene.ask(request)
    expect(scene.answer(key)).toBeUndefined()
    expect(scene.proposals.map(({ command }) => command)).toEqual([
      { ...request, type: 'client', node: CLIENT },
    ])
    scene.apply()
    expect(scene.answer(key)).toEqual({
      type: 'result',
      result: { type: 'transacted', succeeded: true, revision: 1n },
    })
  })

  it("is proposed with its original bytes and the requester's id", () => {
    const scene = ServerScene.inCharge()
    const session = opened(scene)
    for (const request of [OPEN, execute(session, 1, put('a', bytes(3)))]) {
      scene.server.request(99, SELF, decodeRequests(encodeRequests([request])), 0)
      const { bytes: own, command } = scene.next()
      expect(own).toEqual(encodeCommand(command))
      expect(command).toMatchObject({ node: SELF })
    }
  })

  it('fails as busy if it was dropped, and as unknown if its outcome is unknown', () => {
    const scene = ServerScene.inCharge()
    const [first, second] = [scene.ask(OPEN), scene.ask(OPEN)]
    scene.lose('dropped')
    scene.lose('unknown')
    expect(scene.answer(first)).toEqual(failed('busy'))
    expect(scene.answer(second)).toEqual(failed('unknown'))
  })

  it('that the policy refuses is not proposed', () => {
    const scene = ServerScene.inCharge()
    scene.reason = 'nobody may'
    const request = execute(1, 1, put('a'))
    const key = scene.ask(request)
    expect(scene.answer(key)).toEqual({
      type: 'failed',
      why: { code: 'denied', reason: 'nobody may' },
    })
    expect(scene.asked).toEqual([transact(put('a'))])
    expect(scene.proposals).toEqual([])
  })

  it('is refused when its entry turns out to be malformed', () => {
    const scene = ServerScene.inCharge()
    const key = scene.ask(OPEN)
    scene.next().settle({ kind: 'applied', result: { type: 'malformed' } })
    expect(scene.answer(key)).toMatchObject({ why: { code: 'refused' } })
  })
})

describe('requests in one message', () => {
  it('are answered together, in order, when the last one completes', () => {
    const scene = ServerScene.inCharge()
    const session = opened(scene)
    const key = scene.ask(linearizable, execute(session, 1, put('a')), local)
    scene.apply()
    expect(scene.answers.get(key)).toBeUndefined()
    scene.hear()
    expect(scene.answers.get(key)?.map(({ type }) => type)).toEqual(['range', 'result', 'range'])
    const [first, , last] = scene.answers.get(key) ?? []
    expect([keysIn(first), keysIn(last)]).toEqual([['a'], []])
  })

  it('are answered at once if there are none', () => {
    const scene = new ServerScene()
    expect(scene.answers.get(scene.ask())).toEqual([])
  })

  it('are not answered once cancelled, but their proposals are still applied', () => {
    const scene = ServerScene.inCharge()
    const session = opened(scene)
    const key = scene.ask(execute(session, 1, put('a')), linearizable)
    scene.server.cancel(key)
    scene.apply()
    scene.hear()
    expect(scene.answers.has(key)).toBe(false)
    expect(scene.kit.keys).toEqual(['a'])
  })
})

describe('a read', () => {
  it('waits for a quorum round, and sees everything applied by then', () => {
    const scene = ServerScene.inCharge()
    const key = scene.ask(linearizable)
    expect(scene.answer(key)).toBeUndefined()
    scene.kit.do(transact(put('a')))
    scene.hear()
    expect(scene.answer(key)).toMatchObject({ type: 'range', revision: 1n, more: false })
    expect(keysIn(scene.answer(key))).toEqual(['a'])
  })

  it('is not answered from a possibly stale state', () => {
    const scene = new ServerScene()
    scene.follow(1, OTHER)
    const key = scene.ask(linearizable)
    scene.hear(false)
    expect(scene.answer(key)).toMatchObject({ why: { code: 'not-leader', leader: OTHER } })
  })

  it('that is not linearizable is answered at once by any member', () => {
    const scene = new ServerScene()
    scene.kit.do(transact(put('a')))
    expect(keysIn(scene.answer(scene.ask(local)))).toEqual(['a'])
    expect(scene.rounds).toEqual([])
  })

  it("at a revision returns that revision's items, if it is available", () => {
    const scene = new ServerScene()
    for (const key of ['a', 'b', 'c']) scene.kit.do(transact(put(key)))
    scene.kit.apply({ type: 'compact', revision: 2n })
    const at = (revision: bigint): PrimaryAnswer | undefined =>
      scene.answer(scene.ask({ ...local, revision }))
    expect(at(1n)).toEqual({ type: 'failed', why: { code: 'compacted', compactRevision: 2n } })
    expect(keysIn(at(2n))).toEqual(['a', 'b'])
    expect(at(2n)).toMatchObject({ revision: 3n })
    expect(keysIn(at(3n))).toEqual(['a', 'b', 'c'])
    expect(at(4n)).toEqual({ type: 'failed', why: { code: 'future-revision', revision: 3n } })
  })

  it('returns the requested number of items, up to the maximum', () => {
    const scene = new ServerScene()
    const count = RANGE_ITEMS_MAX + 1
    const keys = Array.from({ length: count }, (_, at) => `key-${String(at).padStart(5, '0')}`)
    for (let at = 0; at < count; at += 100) {
      scene.kit.do(transact(...keys.slice(at, at + 100).map((key) => put(key))))
    }
    const few = scene.answer(scene.ask({ ...local, limit: 2 }))
    expect([keysIn(few), few]).toMatchObject([keys.slice(0, 2), { more: true }])
    const most = scene.answer(scene.ask({ ...local, limit: 2 * count }))
    expect(keysIn(most)).toHaveLength(RANGE_ITEMS_MAX)
    expect(most).toMatchObject({ more: true })
  })
})

describe('members', () => {
  it('are listed by any member', () => {
    const scene = new ServerScene()
    const answer = scene.answer(scene.ask({ type: 'members' }))
    expect(answer).toMatchObject({ type: 'members', view: { group: GROUP, votersWanted: 0 } })
  })

  it('can apply to the leader to join, and are told the group', () => {
    const scene = ServerScene.inCharge()
    expect(scene.answer(scene.ask(ATTACH))).toEqual({ type: 'attached', group: GROUP })
  })

  it('cannot join unless their certificate allows it, whatever they claim', () => {
    const scene = ServerScene.inCharge()
    scene.mayKeep = false
    const why = { code: 'denied', reason: 'nodes of this type cannot be replicas' }
    expect(scene.answer(scene.ask(ATTACH))).toEqual({ type: 'failed', why })
  })

  it('change once the requested change is applied', () => {
    const scene = ServerScene.inCharge()
    const key = scene.ask(DEMOTE)
    expect(scene.answer(key)).toBeUndefined()
    scene.apply()
    expect(scene.answer(key)).toEqual({ type: 'done' })
    expect(scene.kit.keys).toEqual([`members/${OTHER}`])
  })

  it('do not change if the request is denied, invalid or lost by the log', () => {
    const scene = ServerScene.inCharge()
    const [dropped, unknown] = [scene.ask(DEMOTE), scene.ask(DEMOTE)]
    scene.lose('dropped')
    scene.lose('unknown')
    expect([scene.answer(dropped), scene.answer(unknown)]).toEqual([
      failed('busy'),
      failed('unknown'),
    ])
    const stranger = { type: 'demote', node: 'nobody' as typeof OTHER } as const
    const refused = scene.answer(scene.ask({ type: 'change-members', change: stranger }))
    expect(refused).toEqual({
      type: 'failed',
      why: { code: 'refused', reason: 'nobody is not a voter or learner' },
    })
    scene.reason = 'not you'
    expect(scene.answer(scene.ask(DEMOTE))).toEqual({
      type: 'failed',
      why: { code: 'denied', reason: 'not you' },
    })
    expect(scene.proposals).toEqual([])
  })
})
