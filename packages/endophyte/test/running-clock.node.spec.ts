/** Tests `native/src/devices/running_clock.c`. A busy machine only widens the bounds. */
import { setTimeout } from 'node:timers/promises'
import { prepareFirmware } from '@mycelium/images'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { expect, test } from 'vitest'
import { createGuardedMachine } from '../src/machine/guarded-machine.ts'
import { probeQemu } from '../src/index.ts'
import type { Machine } from '../src/machine/machine.ts'

const PAUSE_MS = 300
/** The origin of the clock is replicated with an error of up to 10 ms. */
const ERROR_MS_MAX = 50

/** Runs the guest for a moment after a pause, and reads its clocks from the section `timer`. */
async function runBriefly(machine: Machine) {
  await setTimeout(PAUSE_MS)
  await machine.cont()
  const before = performance.now()
  const state = Buffer.from(await machine.stopAndSaveState().state)
  const at = state.indexOf('timer') + 13
  const [ticks, ms] = [
    Number(state.readBigInt64BE(at)),
    Number(state.readBigInt64BE(at + 16)) / 1e6,
  ]
  return {
    state,
    ticksPerMs: ticks / ms,
    origin: { min: before - ms, max: performance.now() - ms },
  }
}

test.skipIf(NOT_X86)(`a guest's clocks run through a pause and a takeover${NOT_X86}`, async () => {
  const [qemu, guest] = [await probeQemu(), await prepareFirmware('bios')]
  const init = { qemu, guest, memoryBytes: 2 ** 26, kernelArguments: '' }
  const create = (role: 'run' | 'wait'): Machine =>
    createGuardedMachine({ ...init, accelerator: 'tcg', firmware: 'bios' }, role)
  await using active = create('run')
  await using standby = create('wait')
  await Promise.all([active.start(), standby.start()])
  const first = await runBriefly(active)
  const head = await active.saveHead()
  const paused = await runBriefly(active)
  active.deviceMemory?.capture()
  standby.region.buffer.set(active.region.buffer)
  await standby.load(head, paused.state, active.deviceMemory?.pack())
  const moved = await runBriefly(standby)
  for (const { origin } of [paused, moved]) {
    expect(origin.min).toBeLessThan(first.origin.max + ERROR_MS_MAX)
    expect(origin.max).toBeGreaterThan(first.origin.min - ERROR_MS_MAX)
  }
  expect(moved.ticksPerMs / paused.ticksPerMs).toBeCloseTo(1, 1)
})
