/** Tests when a standby tries loading a device state, and when a failure counts. */
import { expect, test } from 'vitest'
import { StateTrialCore, type StateTrialEffect } from '../../../src/core/standby/state-trial.ts'
import type { DeviceState } from '../../../src/core/checkpoint/state-difference.ts'

const HEAD = Uint8Array.of(1)

/** Builds a state with consecutive subsections, as QEMU writes them into a device's data. */
function stateOf(names: readonly string[], head = HEAD): DeviceState {
  const parts = names.flatMap((name) => [5, name.length, ...Buffer.from(name), 0, 0, 0, 1])
  return { head, tail: Uint8Array.from([...new Uint8Array(8), ...parts]) }
}

const FIRST = stateOf(['serial/poll'])
const types = (effects: readonly StateTrialEffect[]): string[] => effects.map(({ type }) => type)

/** Creates a core and a helper that applies states one second apart. */
function make() {
  const core = new StateTrialCore()
  let at = 0
  const apply = (state: DeviceState = FIRST): StateTrialEffect[] =>
    core.step({ type: 'applied', state, at: (at += 1_000) })
  return { core, apply }
}

function load(trial: ReturnType<typeof make>, state = FIRST): void {
  expect(types(trial.apply(state))).toEqual(['start'])
  trial.core.step({ type: 'started' })
  expect(trial.apply(state)).toEqual([{ type: 'load', state, isAlone: false }])
  expect(trial.core.step({ type: 'loaded' })).toEqual([])
}

test('a standby becomes usable after a trial load of a state between checkpoints', () => {
  const trial = make()
  expect(trial.core.isUsable).toBe(false)
  load(trial)
  expect(trial.core.isUsable).toBe(true)
  expect(trial.apply()).toEqual([])
})

test('repeats the trial when the state has a new section or comes from another QEMU', () => {
  const trial = make()
  load(trial)
  load(trial, stateOf(['serial/poll', 'virtio/started']))
  expect(trial.apply()).toEqual([])
  load(trial, stateOf(['serial/poll'], Uint8Array.of(2)))
  // States that loaded with the old head prove nothing about the new one.
  load(trial, stateOf(['virtio/started'], Uint8Array.of(2)))
  expect(trial.core.isUsable).toBe(true)
})

test('gives up only if the load fails again while memory is unchanged', () => {
  const trial = make()
  load(trial)
  const next = stateOf(['cpu/other'])
  expect(types(trial.apply(next))).toEqual(['start'])
  trial.core.step({ type: 'started' })
  trial.apply(next)
  expect(types(trial.core.step({ type: 'refused', reason: 'torn' }))).toEqual(['start'])
  trial.core.step({ type: 'started' })
  expect(trial.core.isUsable).toBe(true)
  expect(trial.apply(next)).toEqual([{ type: 'load', state: next, isAlone: true }])
  const effects = trial.core.step({ type: 'refused', reason: 'Unknown section' })
  expect(effects).toEqual([{ type: 'give-up', reason: 'Unknown section' }])
  expect(trial.core.isUsable).toBe(false)
})

test('a failed trial QEMU gives no verdict, and the trial is retried later', () => {
  const trial = make()
  trial.apply()
  expect(trial.core.step({ type: 'failed' })).toEqual([])
  const asked = Array.from({ length: 12 }, () => types(trial.apply()))
  expect(asked.flat()).toEqual(['start'])
  expect(trial.core.isUsable).toBe(false)
})
