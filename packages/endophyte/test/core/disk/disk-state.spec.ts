import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import {
  decodeDiskState,
  type DiskState,
  encodeDiskState,
  holdsAll,
} from '../../../src/core/disk/disk-state.ts'
import type { VmRecord } from '../../../src/core/vm-record.ts'

const self = 'a' as NodeId
const running = (...inSync: readonly string[]): VmRecord => ({
  state: 'running',
  inSync: inSync as readonly NodeId[],
})

test('a disk state round-trips, and malformed input is rejected', () => {
  const states: DiskState[] = [
    { kind: 'incomplete' },
    { kind: 'replica', fencing: 2n ** 60n + 1n, epoch: 7 },
    { kind: 'used', fencing: 3n },
  ]
  for (const state of states) expect(decodeDiskState(encodeDiskState(state), 'file')).toEqual(state)
  const wrong = ['', '{"version":2,"kind":"incomplete"}', '{"version":1,"kind":"used"}', '[]', '1']
  for (const text of [...wrong, '{"version":1,"kind":"used","fencing":"x"}', 'null']) {
    expect(() => decodeDiskState(new TextEncoder().encode(text), 'file'), text).toThrow(
      expect.objectContaining({ code: 'ERR_ENDOPHYTE_DISK' }) as Error,
    )
  }
})

test.each<[boolean, string, DiskState, VmRecord]>([
  [false, 'being filled, whatever the record says', { kind: 'incomplete' }, running('a')],
  [true, 'of the last host on which the guest ran', { kind: 'used', fencing: 5n }, running()],
  [true, 'that is newer than a restored lease', { kind: 'used', fencing: 7n }, running()],
  [false, 'of a host on which it ran before', { kind: 'used', fencing: 4n }, running('b')],
  [true, 'of a standby in sync', { kind: 'replica', fencing: 5n, epoch: 1 }, running('b', 'a')],
  [false, 'of a standby that was left', { kind: 'replica', fencing: 5n, epoch: 1 }, running('b')],
  [
    false,
    'of a standby of a guest that shut down by itself',
    { kind: 'replica', fencing: 5n, epoch: 1 },
    { state: 'stopped', inSync: [] },
  ],
  [
    true,
    'of a standby that had the last of a guest',
    { kind: 'replica', fencing: 5n, epoch: 1 },
    { state: 'stopped', inSync: [self] },
  ],
])('holdsAll is %s for a disk %s', (isSo, _, state, record) => {
  expect(holdsAll(state, { epoch: 5n, record }, self)).toBe(isSo)
})
