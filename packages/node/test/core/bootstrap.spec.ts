import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  Bootstrap,
  type BootstrapEffect,
  type BootstrapInput,
  type BootstrapStep,
  FAILURES_MAX,
  FIRST_STATE,
  RETRY_MS_MAX,
  RETRY_MS_MIN,
} from '../../src/core/bootstrap.ts'

const runs = (effects: readonly BootstrapEffect[]): readonly BootstrapStep[] =>
  effects.flatMap((effect) => (effect.type === 'run' ? [effect.step] : []))

const done = (step: BootstrapStep): BootstrapInput => ({
  type: 'done',
  step,
  message: `${step} ok`,
})
const failed = (step: BootstrapStep): BootstrapInput => ({ type: 'failed', step, message: 'no' })

function upTo(step: BootstrapStep): Bootstrap {
  const core = new Bootstrap()
  let [running] = runs(core.step({ type: 'start' }, 0))
  while (running !== undefined && running !== step) [running] = runs(core.step(done(running), 0))
  return core
}

describe('bootstrap', () => {
  it('goes through all phases in order', () => {
    const core = new Bootstrap()
    const seen: string[] = []
    let [running] = runs(core.step({ type: 'start' }, 0))
    while (running !== undefined) {
      seen.push(running)
      ;[running] = runs(core.step(done(running), 0))
    }
    expect(seen).toEqual(['bootstrap', 'discovery', 'registration', 'handoff'])
    expect(core.state).toMatchObject({ phase: 'monitoring', management: 'network' })
  })

  it('retries discovery at once when a member connects', () => {
    const core = upTo('discovery')
    expect(core.step({ type: 'met' }, 0)).toEqual([])
    core.step(failed('discovery'), 0)
    expect(runs(core.step({ type: 'met' }, 1))).toEqual(['discovery'])
  })

  it('retries with exponential backoff, and enters fallback after repeated failures', () => {
    const core = upTo('discovery')
    let now = 0
    const waits: number[] = []
    for (let failures = 1; failures <= 10; failures++) {
      core.step(failed('discovery'), now)
      const at = core.nextDeadline() ?? 0
      waits.push(at - now)
      expect(core.state.phase).toBe(failures >= FAILURES_MAX ? 'fallback' : 'discovery')
      expect(core.step({ type: 'tick' }, at - 1)).toEqual([])
      expect(runs(core.step({ type: 'tick' }, at))).toEqual(['discovery'])
      now = at
    }
    expect(waits.slice(0, 3)).toEqual([RETRY_MS_MIN, 2 * RETRY_MS_MIN, 4 * RETRY_MS_MIN])
    expect(waits.at(-1)).toBe(RETRY_MS_MAX)
    expect(runs(core.step(done('discovery'), now))).toEqual(['registration'])
    expect(core.state.failures).toBe(0)
  })

  it('in fallback, persists nothing while the same failure repeats', () => {
    const core = upTo('discovery')
    const fail = (message: string): number => {
      core.step({ type: 'tick' }, Infinity)
      return core.step({ type: 'failed', step: 'discovery', message }, 0).length
    }
    for (let failures = 1; failures <= FAILURES_MAX; failures++) expect(fail('alone')).toBe(2)
    expect([fail('alone'), fail('otherwise')]).toEqual([0, 2])
  })

  it('returns to local management when the services are lost, and retries discovery', () => {
    const core = upTo('handoff')
    core.step(done('handoff'), 0)
    core.step({ type: 'lost', message: 'services are away' }, 100)
    expect(core.state).toMatchObject({ phase: 'fallback', management: 'local' })
    expect(core.step({ type: 'lost', message: 'again' }, 100)).toEqual([])
    expect(runs(core.step({ type: 'tick' }, 100 + RETRY_MS_MIN))).toEqual(['discovery'])
  })

  it('always starts in the bootstrap phase, whatever was persisted', () => {
    const core = new Bootstrap({ ...FIRST_STATE, phase: 'monitoring', management: 'network' })
    expect(core.state).toMatchObject({ phase: 'bootstrap', management: 'local' })
  })

  it('runs one step at a time, persists before it reports, and bounds its waits', async () => {
    const input = fc.oneof(
      fc.constantFrom<BootstrapInput>({ type: 'start' }, { type: 'tick' }),
      fc
        .tuple(
          fc.constantFrom('done' as const, 'failed' as const),
          fc.constantFrom<BootstrapStep>('bootstrap', 'discovery', 'registration', 'handoff'),
        )
        .map(([type, step]): BootstrapInput => ({ type, step, message: '' })),
      fc.constant<BootstrapInput>({ type: 'lost', message: '' }),
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(input, fc.nat(10_000))), (script) => {
        const core = new Bootstrap()
        let now = 0
        let running: BootstrapStep | undefined
        for (const [one, wait] of script) {
          now += wait
          if ((one.type === 'done' || one.type === 'failed') && one.step === running) {
            running = undefined
          }
          const effects = core.step(one, now)
          for (const step of runs(effects)) {
            expect(running).toBeUndefined()
            running = step
          }
          const types = effects.map(({ type }) => type).filter((type) => type !== 'run')
          if (types.length > 0) expect(types).toEqual(['persist', 'changed'])
          expect((core.nextDeadline() ?? now) - now).toBeLessThanOrEqual(RETRY_MS_MAX)
        }
      }),
    )
  })
})
