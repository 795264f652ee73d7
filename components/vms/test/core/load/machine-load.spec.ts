import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { withLoad } from '../../../src/core/load/machine-load.ts'
import { describeLack } from '../../../src/core/placement/plan-vm-hosts.ts'

const HOST = {
  node: 'a' as NodeId,
  vms: 1,
  rivals: 0,
  isGateway: false,
  freeMebibytes: 1_700,
  keptMebibytes: 512,
}

const loadWith = (othersMebibytes: number) => ({
  ...{ cores: 2, memoryMebibytes: 2_816, usedMebibytes: 600 + othersMebibytes },
  guests: [{ name: 'web', isActive: true, usedMebibytes: 600 }],
})

it('takes from the free memory what other programs use beyond what the machine keeps', () => {
  expect(withLoad(HOST, loadWith(384)).freeMebibytes).toBe(1_700)
  expect(withLoad(HOST, undefined).freeMebibytes).toBe(1_700)
  const candidates = [withLoad(HOST, loadWith(1_900))]
  expect(describeLack({ backups: 0, memoryMebibytes: 128, candidates })).toContain(
    'there are 184 MiB on a (other programs use 1900 MiB)',
  )
})

it('leaves a guessed guest no more room if its memory is not replicated', () => {
  const withDisk = { ...HOST, freeMebibytes: 1_700 + 512, keptMebibytes: 0 }
  expect(withLoad(withDisk, loadWith(1_900)).freeMebibytes).toBe(184)
})

it('counts only reservations on a machine where no size is guessed', () => {
  expect(withLoad({ ...HOST, keptMebibytes: undefined }, loadWith(1_900)).freeMebibytes).toBe(1_700)
})
