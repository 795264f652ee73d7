import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import {
  isLeftBehind,
  type KnownNode,
  Outages,
  planVolume,
  maintainerOf,
} from '../../../src/core/placement/plan-volume.ts'
import type { CopyState, VolumeRecord } from '../../../src/core/record.ts'

const ids = (letters = ''): NodeId[] => [...letters] as NodeId[]

/** Parses replicas given as `a b:stale c:in-sync:leaving`. */
function recordOf(text: string, copiesMin = 1): VolumeRecord {
  const copies = text.split(' ').map((word) => {
    const [node, state = 'in-sync', leaving] = word.split(':') as [NodeId, CopyState?, string?]
    return { node, state, isLeaving: leaving !== undefined, disk: 'disk', boot: 'boot' }
  })
  return { uid: 'uid', sizeBytes: 4096, continuity: 0, copiesMin, copies }
}

type Trait =
  | 'nodes'
  | 'away'
  | 'removed'
  | 'overdue'
  | 'small'
  | 'closed'
  | 'barred'
  | 'unproven'
  | 'prefer'
type Case = Partial<
  Record<Trait, string> & { copies: number; copiesMin: number; isScrubDue: boolean }
>

function plan(record: string, given: Case): string {
  const { nodes = 'abcde', copies = 3, isScrubDue = false } = given
  const is = (trait: Trait, node: NodeId): boolean => ids(given[trait]).includes(node)
  const describe = (node: NodeId): KnownNode => ({
    node,
    nodeClass: 'sclerotium',
    zone: '',
    load: 0,
    freeBytes: is('small', node) ? 0 : 2 ** 30,
    presence: is('removed', node) ? 'removed' : is('away', node) ? 'away' : 'reached',
    takesCopies: !is('closed', node),
    isUnproven: is('unproven', node),
  })
  const maintenance = planVolume(
    {
      wish: { copies, dataClass: 'standard', prefer: ids(given.prefer) },
      record: recordOf(record, given.copiesMin),
      nodes: ids(nodes).map(describe),
      overdue: ids(given.overdue),
      isScrubDue,
    },
    { scoreOf: (node) => Number(!is('barred', node)), domainOf: (node) => node },
  )
  return maintenance?.type === 'move'
    ? maintenance.nodes.join('')
    : (maintenance?.type ?? 'nothing')
}

test.each<[string, Case, string]>([
  ['a b c', { small: 'abc', prefer: 'e' }, 'nothing'],
  ['a b c:stale', { away: 'c' }, 'nothing'],
  ['a b c:stale', {}, 'abc'],
  ['a b c', { away: 'c', overdue: 'c' }, 'abd'],
  ['a b c', { away: 'cd', overdue: 'c', small: 'e' }, 'nothing'],
  ['a b c:full', { overdue: 'c', unproven: 'd' }, 'abe'],
  ['a b c', { removed: 'c', prefer: 'e' }, 'abe'],
  ['a b c', { removed: 'c', nodes: 'abc' }, 'ab'],
  ['a b', { removed: 'b', nodes: 'ab', copiesMin: 2 }, 'nothing'],
  ['a b c', { closed: 'a', barred: 'd' }, 'bce'],
  ['a b c', { barred: 'abcde' }, 'nothing'],
  ['a b:stale', { away: 'a', overdue: 'a', isScrubDue: true }, 'nothing'],
  ['a', { nodes: 'ab', unproven: 'b' }, 'ab'],
  ['a:stale b c', { copies: 2 }, 'bc'],
  ['a b c:in-sync:leaving d', {}, 'abd'],
  ['a b c:stale:leaving d:joining', { away: 'd', overdue: 'd' }, 'abc'],
  ['a b c:failed', { isScrubDue: true }, 'scrub'],
  ['a b', { isScrubDue: true }, 'abc'],
])('replicas %s with %j: %s', (record, given, expected) => {
  expect(plan(record, given)).toBe(expected)
})

test('a replica is overdue after one continuous outage, but not while it catches up', () => {
  const outages = new Outages()
  const at = (now: number, away: string): string =>
    outages
      .overdue(recordOf('a b:stale c:joining'), (node) => !away.includes(node), {
        now,
        limitMs: 10,
      })
      .join('')
  expect([at(0, 'ab'), at(9, 'ab'), at(10, 'ab'), at(11, ''), at(21, 'a')]).toEqual([
    '',
    '',
    'ab',
    '',
    'b',
  ])
})

test('the maintainer is a node with an in-sync replica, if one is available', () => {
  expect(['abc', 'ca', ''].map((able) => maintainerOf(recordOf('a:stale b'), ids(able)))).toEqual([
    'b',
    'a',
    undefined,
  ])
})

test.each([
  ['a b', 'uid', true],
  ['a b', 'other', false],
  ['a c', 'uid', false],
  ['a b:joining', 'uid', false],
  ['a away', 'uid', false],
])('with replicas %s, the replica of %s on c may be deleted: %s', (record, uid, expected) => {
  expect(
    isLeftBehind({ node: 'c' as NodeId, uid }, recordOf(record), (node) => node !== 'away'),
  ).toBe(expected)
})
