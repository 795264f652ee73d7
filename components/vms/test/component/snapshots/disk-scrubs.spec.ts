import { type CallHandler, serveCalls } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { describe, expect, it } from 'vitest'
import { type DiskScrubsDeps, scrubVm } from '../../../src/component/snapshots/disk-scrubs.ts'
import { snapshotRequest } from '../../../src/host-protocol/snapshot-requests.ts'
import { someVm } from '../../some-vm.ts'

const vm = someVm({ disk: { bytes: 2 ** 20 } })
const SELF = 'here' as NodeId

/** Runs `vm scrub` against a handler, which is the host process here or the daemon elsewhere. */
async function scrubAgainst(active: string, handle: CallHandler): Promise<unknown> {
  const { opener, acceptor } = createMemoryChannelPair()
  void serveCalls(acceptor, handle)
  const vms = {
    definitions: { find: async () => vm, get: () => vm },
    leases: { view: async () => ({ active }) },
    hosts: { open: async () => opener },
  }
  const deps = {
    ...{ vms, self: SELF, clock: createSystemClock(), stopped: new AbortController().signal },
    ...{ channels: { open: async () => opener }, isReachable: () => true },
  }
  return await scrubVm(deps as unknown as DiskScrubsDeps, vm.name, {})
}

describe.each([
  ['a host process', SELF],
  ['a daemon', 'there'],
])('a scrub that %s refuses', (_, active) => {
  it('says that the host is too old if that knows only the requests for snapshots', async () => {
    const scrub = scrubAgainst(active, async ({ value }) => void snapshotRequest.parse(value))
    await expect(scrub).rejects.toMatchObject({
      message: expect.stringContaining(
        `the disks of ${vm.name} were not compared: its host on ${active} is too old for that`,
      ),
    })
  })

  it('passes any other reason on', async () => {
    const scrub = scrubAgainst(active, () => Promise.reject(new Error('the disk is closed')))
    await expect(scrub).rejects.toThrow('were not compared: the disk is closed')
  })
})
