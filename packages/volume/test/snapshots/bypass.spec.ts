import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Bypass } from '../../src/snapshots/bypass.ts'

test('a locked operation closes the bypass, and can wait for all that has passed', async () => {
  const bypass = new Bypass()
  const [good, bad] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const passed = Promise.allSettled([bypass.pass(good.promise), bypass.pass(bad.promise)])
  const locked = bypass.closedDuring(() => bypass.drained())
  good.resolve()
  await setImmediate()
  expect(bypass.isOpen).toBe(false)
  bad.reject(new Error('the disk is full'))
  await Promise.all([locked, passed])
  expect(bypass.isOpen).toBe(true)
})
