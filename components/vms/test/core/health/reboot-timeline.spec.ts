import { expect, test } from 'vitest'
import { VMS_HISTORY } from '../../../src/component/history.ts'
import {
  ASKED_MS_MAX,
  BOOT_MS_MAX,
  RebootTimeline,
} from '../../../src/core/health/reboot-timeline.ts'

function untilNetwork(isProject: boolean, queueMs = 2): RebootTimeline {
  const timeline = new RebootTimeline({ isProject })
  timeline.hostFailed(1_000, 1_300)
  timeline.ended('lease', 4_000)
  timeline.ended('queue', 4_000 + queueMs)
  timeline.ended('volume', 5_000)
  timeline.ended('QEMU', 5_010)
  timeline.ended('kernel', 5_500)
  return timeline
}
const UNTIL_NETWORK = { detection: 300, lease: 2_700, volume: 1_000, QEMU: 10, kernel: 490 }

test("a project's phases add up to the time from the failure to its first answer", () => {
  const timeline = untilNetwork(true)
  timeline.asked()
  timeline.printed('guest: disks are mounted', 6_000)
  timeline.printed('guest: engine has started', 8_000)
  timeline.printed('guest: project is up', 9_000)
  expect([timeline.finalAt, timeline.isUnfinished]).toEqual([5_010 + BOOT_MS_MAX, true])
  timeline.ended('first answer', 9_100)
  const ofProject = { 'file systems': 500, engine: 2_000, containers: 1_000, 'first answer': 100 }
  expect([timeline.finalAt, timeline.isUnfinished]).toEqual([9_100, false])
  expect(Object.entries(timeline.phases)).toEqual(
    Object.entries({ ...UNTIL_NETWORK, ...ofProject }),
  )
})

test('an answer ends the phase of the containers', () => {
  const timeline = untilNetwork(true)
  timeline.printed('guest: engine has started', 8_000)
  timeline.ended('first answer', 8_400)
  expect(timeline.phases).toMatchObject({ containers: 400, 'first answer': 0 })
})

test('an ordinary VM without a client ends with its kernel, whatever it prints', () => {
  const timeline = untilNetwork(false)
  timeline.printed('guest: engine has started', 8_000)
  expect([timeline.finalAt, timeline.phases]).toEqual([5_500 + ASKED_MS_MAX, UNTIL_NETWORK])
})

test('a wait for a turn is a phase of its own', () => {
  expect(untilNetwork(false, 900).phases).toMatchObject({ queue: 900, volume: 100 })
})

test('a host that has returned leaves the time before the lease unknown', () => {
  const timeline = new RebootTimeline({ isProject: false })
  timeline.hostFailed(1_000, 1_300)
  timeline.hostReturned()
  timeline.ended('lease', 60_000)
  timeline.ended('volume', 60_200)
  expect(timeline.phases).toEqual({ volume: 200 })
})

test('the history has the phases as text and as numbers', () => {
  const fields = { vm: 'shop', self: 'anna', fencing: '7', volume: '240', lease: '3100' }
  expect(VMS_HISTORY['VM has recovered']?.(fields)).toMatchObject({
    type: 'vm.recovered',
    message: 'The reboot of shop on anna took 3.3 s: lease 3.1, volume 0.2.',
    stepsMs: { lease: 3_100, volume: 240 },
  })
})

test('a reboot that has not ended says so, and gives a report no phases to add up', () => {
  const fields = { vm: 'shop', self: 'anna', fencing: '7', lease: '3100', isUnfinished: 'true' }
  const event = VMS_HISTORY['VM has recovered']?.(fields)
  expect(event).not.toHaveProperty('stepsMs')
  expect(event?.message).toBe(
    'shop has not answered since its reboot on anna. Its first phases took 3.1 s: lease 3.1.',
  )
})
