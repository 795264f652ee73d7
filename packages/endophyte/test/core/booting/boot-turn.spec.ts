import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { bootTurn, type BootTurn } from '../../../src/core/booting/boot-turn.ts'
import { encodeVmRecord, type VmRecord } from '../../../src/core/vm-record.ts'

const [self, other] = ['self' as NodeId, 'other' as NodeId]

test.each<[string, bigint, Partial<VmRecord>, boolean, BootTurn]>([
  ['started after an end, on its first host', 4n, { state: 'stopped' }, true, 'called'],
  ['started after an end, on another', 4n, { state: 'stopped' }, false, 'later'],
  ['ended since its start', 5n, { state: 'stopped', successor: self }, true, 'never'],
  ['running or dead', 5n, {}, false, 'any'],
  ['handed to this host', 5n, { successor: self }, false, 'called'],
  ['handed to another', 5n, { successor: other }, true, 'later'],
])('boot priority for a VM that is %s', (_, epoch, fields, isFirst, turn) => {
  const record = encodeVmRecord({ state: 'running', inSync: [], ...fields })
  expect(bootTurn({ epoch, record }, { self, after: 4n, isFirst })).toBe(turn)
})

test.each([
  [self, 'any'],
  [other, 'later'],
])('boot priority for a VM that prefers its last host, which was %s', (runner, turn) => {
  const record = encodeVmRecord({ state: 'running', inSync: [], runner })
  const order = { self, after: 4n, isFirst: true, prefersRunner: true }
  expect(bootTurn({ epoch: 5n, record }, order)).toBe(turn)
})
