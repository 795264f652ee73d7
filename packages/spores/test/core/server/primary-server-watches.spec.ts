import type { KeyRange, Revision } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { POLL_WAIT_MS_MAX, POLLERS_MAX } from '../../../src/constants.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../../../src/core/protocol/model.ts'
import { ServerScene } from './primary-server-kit.ts'
import { put, remove, transact } from '../state/state-kit.ts'

function poll(from: Revision, waitMs = 1_000, range: KeyRange = { prefix: 'a' }): PrimaryRequest {
  return { type: 'poll', range, from, waitMs }
}

/** A member that has applied revisions 1 to `count`, each of which puts `a`. */
function after(count: number): ServerScene {
  const scene = new ServerScene()
  for (let at = 0; at < count; at++) change(scene, 'a')
  scene.server.flush()
  return scene
}

function change(scene: ServerScene, ...keys: string[]): void {
  scene.applied({ type: 'server', operation: transact(...keys.map((key) => put(key))) })
}

function seen(answer: PrimaryAnswer | undefined): unknown {
  if (answer?.type !== 'changes') return answer
  const batches = answer.batches.map(({ revision, changes }) => {
    return `${revision}: ${changes.map(({ key, current }) => (current ? key : `-${key}`)).join()}`
  })
  return [batches, answer.next]
}

describe('a poll', () => {
  it('is answered at once, by any member, if there are changes', () => {
    const scene = after(3)
    expect(seen(scene.answer(scene.ask(poll(2n))))).toEqual([['2: a', '3: a'], 4n])
    expect(scene.rounds).toEqual([])
  })

  it('waits for a change in its range, and gets all changes of a turn at its end', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n))
    change(scene, 'b')
    scene.server.flush()
    expect(scene.answer(key)).toBeUndefined()
    change(scene, 'a1', 'b')
    scene.applied({ type: 'server', operation: transact(remove({ key: 'a' })) })
    expect(scene.answer(key)).toBeUndefined()
    scene.server.flush()
    expect(seen(scene.answer(key))).toEqual([['3: a1', '4: -a'], 5n])
  })

  it('times out with no changes and the revision to resume from', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n, 1_000))
    change(scene, 'b')
    scene.server.flush()
    scene.tick(999)
    expect(scene.answer(key)).toBeUndefined()
    scene.tick(1_000)
    expect(seen(scene.answer(key))).toEqual([[], 3n])
  })

  it('gets a change that is applied in the turn in which it times out', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n, 1_000))
    change(scene, 'a')
    scene.tick(1_000)
    expect(seen(scene.answer(key))).toEqual([['2: a'], 3n])
  })

  it('waits for a future revision, however far ahead, and is not woken sooner', () => {
    const scene = after(1)
    const key = scene.ask(poll(4n, 1_000))
    change(scene, 'a')
    change(scene, 'a')
    scene.server.flush()
    expect(scene.answer(key)).toBeUndefined()
    change(scene, 'a')
    scene.server.flush()
    expect(seen(scene.answer(key))).toEqual([['4: a'], 5n])
    const late = scene.ask(poll(99n, 1_000))
    scene.tick(1_000)
    expect(seen(scene.answer(late))).toEqual([[], 99n])
  })

  it('does not wait if it is batched with other requests or has no wait time', () => {
    const scene = after(1)
    expect(seen(scene.answer(scene.ask(poll(2n, 0))))).toEqual([[], 2n])
    const both = scene.ask(poll(2n), poll(1n))
    expect(scene.answers.get(both)?.map(seen)).toEqual([
      [[], 2n],
      [['1: a'], 2n],
    ])
  })

  it('waits no longer than the maximum', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n, 10 * POLL_WAIT_MS_MAX))
    scene.tick(POLL_WAIT_MS_MAX - 1)
    expect(scene.answer(key)).toBeUndefined()
    scene.tick(POLL_WAIT_MS_MAX)
    expect(seen(scene.answer(key))).toEqual([[], 2n])
  })

  it('of a compacted revision fails, even if compaction happens while it waits', () => {
    const scene = after(3)
    const waiting = scene.ask(poll(4n, 1_000, { key: 'x' }))
    scene.applied({ type: 'compact', revision: 3n })
    const compacted = { type: 'failed', why: { code: 'compacted', compactRevision: 3n } }
    expect(scene.answer(scene.ask(poll(2n)))).toEqual(compacted)
    expect(seen(scene.answer(scene.ask(poll(3n))))).toEqual([['3: a'], 4n])
    scene.tick(1_000)
    expect(seen(scene.answer(waiting))).toEqual([[], 4n])
  })

  it('survives the compaction of revisions that did not touch its range while it waited', () => {
    const scene = after(1)
    const [quiet, changed] = ['x', 'a'].map((key) => scene.ask(poll(2n, 1_000, { key })))
    for (const key of ['b', 'b', 'b', 'a']) change(scene, key)
    scene.applied({ type: 'compact', revision: 4n })
    scene.tick(1_000)
    expect(seen(scene.answer(changed!))).toEqual([['5: a'], 6n])
    expect(seen(scene.answer(quiet!))).toEqual([[], 6n])
  })

  it('is told of progress while another member still has its revision', () => {
    const scene = after(10)
    scene.applied({ type: 'compact', revision: 2n })
    const key = scene.ask(poll(11n))
    for (let count = 0; count < 8; count++) change(scene, 'b')
    scene.tick(1)
    expect(scene.answer(key)).toBeUndefined()
    scene.applied({ type: 'compact', revision: 6n })
    scene.tick(2)
    expect(seen(scene.answer(key))).toEqual([[], 19n])
  })

  it('is dropped when it is cancelled', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n))
    scene.server.cancel(key)
    change(scene, 'a')
    scene.server.flush()
    scene.tick(1_000)
    expect(scene.answers.has(key)).toBe(false)
  })

  it('beyond the limit of waiting polls is told to retry', () => {
    const scene = after(1)
    for (let at = 0; at < POLLERS_MAX; at++) scene.ask(poll(2n))
    const busy = scene.ask(poll(2n))
    expect(scene.answer(busy)).toEqual({ type: 'failed', why: { code: 'busy' } })
    scene.server.cancel(1)
    const last = scene.ask(poll(2n))
    expect(scene.answers.has(last)).toBe(false)
    // A poll that need not wait is still answered.
    expect(seen(scene.answer(scene.ask(poll(1n))))).toEqual([['1: a'], 2n])
    change(scene, 'a')
    scene.server.flush()
    expect(scene.answers.size).toBe(POLLERS_MAX + 2)
  })
})

describe('when the whole state is replaced', () => {
  it('by a snapshot, all waiting polls are answered from it', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n))
    const ahead = after(5)
    scene.kit.state.restore(Buffer.concat([...ahead.kit.state.capture()]))
    scene.server.restored()
    scene.server.flush()
    expect(seen(scene.answer(key))).toEqual([['2: a', '3: a', '4: a', '5: a'], 6n])
    const next = scene.ask(poll(6n))
    change(scene, 'a')
    scene.server.flush()
    expect(seen(scene.answer(next))).toEqual([['6: a'], 7n])
  })

  it('by a restore, which skips revisions, all waiting polls are told to re-read', () => {
    const scene = after(1)
    const key = scene.ask(poll(2n))
    scene.applied({ type: 'restored', generation: 1 })
    scene.server.flush()
    expect(scene.answer(key)).toMatchObject({ type: 'failed', why: { code: 'compacted' } })
    const from = scene.kit.state.revision + 1n
    const next = scene.ask(poll(from))
    change(scene, 'a')
    scene.server.flush()
    expect(seen(scene.answer(next))).toEqual([[`${from}: a`], from + 1n])
  })
})
