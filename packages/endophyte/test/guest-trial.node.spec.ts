/** Which of several differing real machines can become a standby. */
import { expect, it } from 'vitest'
import { makeGuestHosts } from './guest-hosts.ts'
import { until } from './process-kit.ts'

const ONE_MORE = ['-device', 'virtio-rng-pci']

it('a standby whose QEMU lacks a guest device reports it; one that has it syncs', async () => {
  const devices = { first: ONE_MORE, third: ONE_MORE }
  const [first, second, third] = await makeGuestHosts({
    ids: ['first', 'second', 'third'],
    devices,
  })
  if (!first || !second || !third) throw new Error('there are three hosts')
  const protectors = new Set<string>()
  first.host.addEventListener('in-sync', ({ detail }) => {
    for (const id of detail.members) protectors.add(id)
  })
  await Promise.all([second.host.startStandby(), third.host.startStandby()])
  await first.host.startActive()
  first.host.setPeers([second.id, third.id])
  const reason = await second.host.ended
  expect(reason).toMatchObject({
    code: 'ERR_ENDOPHYTE_MACHINE_STATE',
    reason: expect.stringMatching(/Unknown .*virtio-rng/) as string,
  })
  await until(() => protectors.size > 0, 'it is protected')
  expect([...protectors]).toEqual(['third'])
})
