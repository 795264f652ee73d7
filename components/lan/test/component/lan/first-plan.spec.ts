import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { LAN_KEY } from '../../../src/component/lan/commands.ts'
import { FirstPlan, PLAN_MS_MAX } from '../../../src/component/lan/first-plan.ts'

it('a gateway waits for a plan only if one is stored, and only until a timeout', async () => {
  const clock = createVirtualClock()
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const deps = { clock, state: group.states[0]!, logger: { log: () => {} } }
  await using none = new FirstPlan(deps)
  await clock.advance(0)
  await deps.state.transact({
    compare: [],
    success: [{ type: 'put', key: LAN_KEY, value: Uint8Array.of(1) }],
  })
  await using soon = new FirstPlan(deps)
  await using never = new FirstPlan(deps)
  const awaited = (): boolean[] => [none, soon, never].map((one) => one.isAwaited())
  await clock.advance(0)
  expect(awaited()).toEqual([false, true, true])
  soon.followed()
  expect(awaited()).toEqual([false, false, true])
  await clock.advance(PLAN_MS_MAX)
  expect(awaited()).toEqual([false, false, false])
})
