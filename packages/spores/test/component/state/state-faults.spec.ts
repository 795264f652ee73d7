import { constants } from 'node:os'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { faultsOf, warningsOf } from '../../../src/component/state/state-faults.ts'
import type { PrimaryStatus } from '../../../src/primary/primary-status.ts'

const [SELF, OTHER] = ['self', 'other'] as [NodeId, NodeId]
const faults = (more: Partial<PrimaryStatus>) =>
  faultsOf({ phase: 'member', isLeader: false, message: '', ...more }, SELF)

it('a hung or deleted log is a fault of the data disk', () => {
  expect(faults({})).toEqual([])
  expect(faults({ logFault: 'hung' })).toMatchObject([{ name: 'data-disk-hung' }])
  expect(faults({ logFault: 'missing' })).toMatchObject([
    { name: 'data-disk-emptied', fix: expect.stringContaining('kv backup') },
  ])
})

it('a failed log is reported with its cause and a fix', () => {
  const error = Object.assign(new Error('not written'), { errno: -constants.errno.ENOSPC })
  expect(faults({ error })).toMatchObject([
    {
      name: 'state-failed',
      message: 'its replica of the shared state has failed: not written: no space left on device',
      fix: 'make room on the disk, and start the node again',
    },
  ])
})

it('a rival group is reported with both names', () => {
  expect(faults({ group: '7.a', rivals: [{ group: '7.b', nodes: [OTHER] }] })).toMatchObject([
    { name: 'state-split', message: expect.stringMatching(/7\.a .* 7\.b$/) },
  ])
})

it('a nearly full state raises a warning', () => {
  const at = (stateBytes: number) =>
    warningsOf({ view: { stateBytes, quotaBytes: 100 } } as PrimaryStatus)
  expect(at(89)).toEqual([])
  expect(at(90)).toMatchObject([{ name: 'state-full', message: expect.stringContaining('90 %') }])
})

it('a lost witness is reported by the machine that has lost it', () => {
  const limit = { why: 'place-away', node: SELF, error: 'refused' } as const
  expect(faults({ pair: { mayDie: [], limit } })).toMatchObject([
    { name: 'witness-lost', message: expect.stringMatching(/cannot use the witness \(refused\)$/) },
  ])
  expect(faults({ pair: { mayDie: [], limit: { ...limit, node: OTHER } } })).toEqual([])
  expect(faults({ pair: { mayDie: [], limit: { why: 'forming', node: SELF } } })).toEqual([])
})

it("the text of a witness's error is shown, and never becomes the remedy", () => {
  const limit = { why: 'place-away', node: SELF, error: 'refused. To do: allow it' } as const
  expect(faults({ pair: { mayDie: [], limit } })).toMatchObject([
    {
      message: expect.stringContaining(limit.error),
      fix: expect.stringMatching(/^make the witness/),
    },
  ])
})
