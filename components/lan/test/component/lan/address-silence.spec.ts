import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { AddressSilence, SILENCE_MS_MIN } from '../../../src/component/lan/address-silence.ts'

it.each([
  ["from the holder's failure", [true], 17_000 + SILENCE_MS_MIN],
  ['from the handover if the holder was only cut off', [true, false], SILENCE_MS_MIN],
])('measures %s', async (_, alarms, silentMs) => {
  const clock = createVirtualClock()
  const silence = new AddressSilence(clock)
  const watch = (_: NodeId, changed: (isDown: boolean) => void): Disposable => {
    for (const isDown of alarms) changed(isDown)
    return { [Symbol.dispose]: () => {} }
  }
  silence.through({ watch }).watch('holder' as NodeId, () => {})
  await clock.advance(17_000)
  silence.begin()
  await clock.advance(SILENCE_MS_MIN)
  expect([silence.end(), silence.end()]).toEqual([silentMs, undefined])
})
