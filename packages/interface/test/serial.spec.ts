import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Serial } from '../src/serial.ts'

it('each job waits for the previous one, and runs even if that one fails', async () => {
  const serial = new Serial()
  const gate = Promise.withResolvers<void>()
  const begun: string[] = []
  const first = serial.run(() => gate.promise)
  const second = serial.run(() => begun.push('second'))
  await setImmediate()
  expect(begun).toEqual([])
  gate.reject(new Error('broken'))
  await expect(first).rejects.toThrow('broken')
  expect(await second).toBe(1)
})
