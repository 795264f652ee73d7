import { expect, test } from 'vitest'
import { type DiskView, standbysWithDisk } from '../../../src/component/volume/describe-disk.ts'

test('on Ceph, only a standby that can open the volume protects the VM', () => {
  const disk: DiskView = {
    sizeBytes: 4_096,
    state: 'healthy',
    message: '',
    copies: [],
    cephNodes: ['b'],
  }
  expect(standbysWithDisk(['a', 'b'], disk)).toEqual(['b'])
  expect(standbysWithDisk(['a', 'b'], { ...disk, state: 'unavailable' })).toEqual([])
})
