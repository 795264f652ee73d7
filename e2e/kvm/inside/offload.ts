/** The part `offload`: a stock kernel sends the segments of a virtual IP unchanged. */
import assert from 'node:assert/strict'
import { checkSegmentsOnCable } from '../../../packages/gateway/test/segments-on-cable.ts'
import { check } from './check.ts'

export async function tryOffload(): Promise<void> {
  await check('the kernel splits joined segments, also on a VLAN', async () => {
    for (const vlans of [0, 1]) assert(await checkSegmentsOnCable(vlans))
  })
  // The inner of two VLANs is tagged in software. Only some kernels give it a longer header.
  await check('segments arrive from a VLAN that is tagged in software', async () => {
    console.log(`they are ${(await checkSegmentsOnCable(2)) ? 'joined' : 'sent one by one'}`)
  })
}
