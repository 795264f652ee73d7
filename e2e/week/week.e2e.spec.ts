/** Runs `drill week`, and shows that it finds the faults for which it was written. */
import { SICK_FAULTS, WEEK_OPERATIONS, type WeekReport } from '@mycelium/drills/testing'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, it, vi } from 'vitest'
import { NO_PASST, NOT_CONTAINED } from '../support/contained-kit.ts'
import { runDrill } from '../support/drill-kit.ts'

const NOT_TRIED = NOT_CONTAINED || NO_PASST || NO_DNSMASQ
const NOT_LONG = NOT_TRIED || ONLY_LONG
const SEEDS = [1, 2, 3, 4, 5]

vi.setConfig({ maxConcurrency: 2, testTimeout: 2_700_000 })

const week = (line: string, signal: AbortSignal, bug?: string) =>
  runDrill<WeekReport>(['week', ...line.split(' ')], signal, bug)

const steps: WeekReport['steps'][number][] = []

// All drills share one queue, with the longest first, so that neither of its two places stays idle.
it.skipIf(NOT_LONG).concurrent.for(SEEDS)(
  `seed %d keeps the rules${NOT_LONG}`,
  async (seed, { expect, signal }) => {
    const report = await week(`--seed ${seed}`, signal)
    console.log(JSON.stringify(report))
    steps.push(...report.steps)
    expect(report).toMatchObject({ failures: [], exitCode: 0 })
  },
)

it.skipIf(NOT_LONG).concurrent.for([
  ['a restored project is not published', 'recover', 'active', /rule 3: .*not published/],
  ['nobody finishes a deploy', 'deploy', 'active', /rule 3: .*web is down/],
  ['the verdict ignores a full disk', 'full-disk', 'standby', /rule 2: PostgreSQL .* is well/],
  ['addresses change silently', 'addresses', 'standby', /rule 2: .* all is well/],
  ['a drain hides the dead machine', 'drain', 'standby', /rule 3: .* is off, but .*drain/],
] as const)(
  `a known bug fails its step: %s${NOT_LONG}`,
  async ([bug, step, victim, rule], { expect, signal }) => {
    const { failures } = await week(`--steps ${step} --victim ${victim}`, signal, bug)
    expect(failures).toEqual([expect.stringMatching(`^${step}: ${rule.source}`)])
  },
)

it.skipIf(NOT_TRIED).concurrent(
  `the survivor finishes a deploy${NOT_TRIED}`,
  async ({ expect, signal }) => {
    const report = await week('--steps deploy --victim active', signal)
    expect(report).toMatchObject({ failures: [], exitCode: 0, steps: [{ wasInterrupted: true }] })
  },
)

describe.skipIf(NOT_LONG)(`the seeds together${NOT_LONG}`, () => {
  it('interrupt each operation twice', ({ expect }) => {
    const countOf = (operation: string) =>
      steps.filter((one) => one.operation === operation && one.wasInterrupted).length
    expect(WEEK_OPERATIONS.filter((operation) => countOf(operation) < 2)).toEqual([])
  })

  it('make a machine sick in each way', ({ expect }) => {
    expect(new Set(steps.map(({ fault }) => fault))).toEqual(new Set(Object.keys(SICK_FAULTS)))
  })
})
