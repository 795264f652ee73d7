import { expect, test } from 'vitest'
import { guestKernelArguments, isGuestReady, parseGuestTick } from '../../src/core/load-guest.ts'

test('builds the kernel command line', () => {
  expect(guestKernelArguments('x86_64')).toBe(
    'console=ttyS0 quiet loglevel=1 panic=-1 nokaslr cryptomgr.notests no_timer_check ' +
      'load.mib=64 load.pages=400 load.tick=20 load.seed=1',
  )
  expect(
    guestKernelArguments('aarch64', {
      memoryMebibytes: 128,
      pagesPerTick: 2_000,
      tickMs: 100,
      seed: 7,
      corruptAtTick: 9,
      exit: { how: 'panic', atTick: 11 },
    }),
  ).toBe(
    'console=ttyAMA0 quiet loglevel=1 panic=-1 nokaslr cryptomgr.notests ' +
      'load.mib=128 load.pages=2000 ' +
      'load.tick=100 load.seed=7 load.corrupt=9 load.exit=panic@11',
  )
})

test.each(['memoryMebibytes', 'pagesPerTick', 'tickMs', 'seed', 'corruptAtTick'])(
  '%s must be a whole number',
  (name) => {
    for (const value of [-1, 0.5, Number.NaN]) {
      expect(() => guestKernelArguments('x86_64', { [name]: value })).toThrow(
        new RegExp(`^${name} must be a whole number of at least [01], got ${value}$`),
      )
    }
  },
)

test("parses the guest's tick and READY lines", () => {
  expect(parseGuestTick('tick 12 err 3 pages 4800')).toEqual({ tick: 12, errors: 3, pages: 4_800 })
  for (const line of ['tick 12 err 3', 'xtick 1 err 0 pages 1', 'tick 1 err 0 pages 1 ', '']) {
    expect(parseGuestTick(line)).toBeUndefined()
  }
  expect(isGuestReady('READY mib 64')).toBe(true)
  expect(isGuestReady('tick 1 err 0 pages 1')).toBe(false)
})
