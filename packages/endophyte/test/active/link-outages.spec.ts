import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { abortWhenMissed } from '../../src/active/link-outages.ts'

const GRACE_MS = 1_000

function watchedPair() {
  const clock = createVirtualClock()
  const pair = createMemoryChannelPair()
  const need = { isOn: false }
  abortWhenMissed(pair.opener, { clock, graceMs: GRACE_MS, isNeeded: () => need.isOn })
  return { clock, pair, need }
}

it('keeps a channel without a link until it is needed', async () => {
  const { clock, pair, need } = watchedPair()
  pair.suspend()
  await clock.advance(60 * GRACE_MS)
  expect(pair.opener.state).toBe('suspended')
  need.isOn = true
  await clock.advance(GRACE_MS / 10)
  expect(pair.opener.state).toBe('closed')
})

it('gives a needed channel the grace period anew after each outage', async () => {
  const { clock, pair, need } = watchedPair()
  need.isOn = true
  for (let outage = 0; outage < 3; outage++) {
    pair.suspend()
    await clock.advance(GRACE_MS - 1)
    pair.resume()
    await clock.advance(2 * GRACE_MS)
  }
  expect(pair.opener.state).toBe('open')
  pair.suspend()
  await clock.advance(GRACE_MS + 1)
  expect(pair.opener.state).toBe('closed')
})
