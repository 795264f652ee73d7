import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import type { CopyRecord, VolumeRecord } from '../../../src/core/record.ts'
import {
  type MemberView,
  planRepair,
  snapshotLostBy,
} from '../../../src/core/placement/repair-plan.ts'

const ids = (letters: string): NodeId[] => letters.split('') as NodeId[]
const INTACT = { disk: 'disk', isConnected: false }
const EMPTY = { disk: undefined, isConnected: false }

/** A capital letter is a replica in sync, and a small one is stale. */
function recordOf(letters: string, copiesMin = 1): VolumeRecord {
  const copies = ids(letters).map((letter): CopyRecord => {
    const node = letter.toLowerCase() as NodeId
    const state = letter === node ? 'stale' : 'in-sync'
    return { node, state, disk: 'disk', boot: '', isLeaving: false }
  })
  return { uid: '0'.repeat(32), sizeBytes: 4096, continuity: 0, copiesMin, copies }
}

function viewOf(staying: string, leaving = '', reachable = staying + leaving): MemberView {
  const self = 'a' as NodeId
  return { self, staying: ids(staying), leaving: ids(leaving), reachable: ids(reachable) }
}

describe('after a restart', () => {
  it.each([
    ['AB', INTACT, false, undefined],
    ['Bc', EMPTY, false, undefined],
    ['Ab', EMPTY, false, undefined],
    ['aB', INTACT, false, 'stale'],
    ['AB', EMPTY, false, 'not confirmed yet'],
    ['AB', INTACT, true, 'not confirmed yet'],
    ['AB', { ...INTACT, isConnected: true }, true, undefined],
  ])('%s with %o, held: %s, waits for: %s', (letters, local, isHeld, state) => {
    const plan = planRepair({ record: recordOf(letters), isHeld }, local, viewOf('abc'))
    expect(plan?.wait).toBe(state && `has a replica on a that is ${state}`)
  })

  it('opens no volume whose only source is away', () => {
    const closed = { record: recordOf('aB'), isHeld: false }
    expect(planRepair(closed, INTACT, viewOf('abc', '', 'ac'))?.isPossible).toBe(false)
  })
})

describe('a move', () => {
  const plan = (record: VolumeRecord, view: MemberView): unknown =>
    planRepair({ record, isHeld: false }, INTACT, view)

  it('keeps the number of replicas if it can, and prefers connected members', () => {
    const replaced = plan(recordOf('ABC'), viewOf('abde', 'c', 'abce'))
    expect(replaced).toMatchObject({ nodes: ids('abe'), isPossible: true })
    expect(plan(recordOf('ABC', 2), viewOf('ab', 'c'))).toMatchObject({ nodes: ids('ab') })
  })

  it('never goes below replicasMin', () => {
    expect(plan(recordOf('ABC', 2), viewOf('a', 'bc'))).toEqual({
      wait: 'needs 2 replicas, and only 1 members would stay',
      isPossible: false,
    })
  })

  it('finds the snapshots that it would erase', () => {
    const [a, c] = ids('ac') as [NodeId, NodeId]
    const snapshots = new Map([
      [a, ['new']],
      [c, ['old', 'new']],
    ])
    expect([snapshotLostBy(snapshots, [a]), snapshotLostBy(snapshots, [c])]).toEqual([
      'old',
      undefined,
    ])
  })
})
