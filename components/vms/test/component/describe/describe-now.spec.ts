import { createSigner, nodeIdOf } from '@mycelium/identity'
import { expect, test } from 'vitest'
import { describeNow } from '../../../src/component/describe/describe-now.ts'
import { KnownNodes } from '../../../src/component/placement/known-nodes.ts'
import { someVm } from '../../some-vm.ts'

const idOf = (seed: number) => nodeIdOf(createSigner(Buffer.alloc(32, seed)).publicKey)
const [active, standby] = [idOf(1), idOf(2)]

test.for([
  ['a member', {}, [standby]],
  ['locked out', { isLockedOut: () => true }, []],
  ['revoked', { state: { isNodeRevoked: () => true } }, []],
] as const)('the record of a lease names a standby that is %s', async ([, membership, counted]) => {
  const vms = {
    voterCount: 3,
    nodes: new KnownNodes({ membership } as never, new AbortController().signal),
    placement: { candidates: async () => [], silentAmong: async () => [] },
    volumes: { show: async () => undefined },
  }
  const view = { name: 'db', version: 3n, epoch: 1n, record: new Uint8Array(1) }
  const now = { view, active, record: { state: 'running', inSync: [standby] } } as const
  const vm = await describeNow(vms as never, someVm({ hosts: [active, standby] }), now)
  expect(vm).toMatchObject({ protectedBy: counted, isProtected: counted.length > 0 })
})
