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

it.skipIf(NOT_TRIED)(`the survivor finishes a deploy${NOT_TRIED}`, async ({ expect, signal }) => {
  const report = await week('--steps deploy --victim active', signal)
  expect(report).toMatchObject({ failures: [], exitCode: 0, steps: [{ wasInterrupted: true }] })
})

describe.skipIf(NOT_LONG)(`five seeds${NOT_LONG}`, () => {
  const steps: WeekReport['steps'][number][] = []

  it.concurrent.for(SEEDS)('seed %d keeps the rules', async (seed, { expect, signal }) => {
    const report = await week(`--seed ${seed}`, signal)
    console.log(JSON.stringify(report))
    steps.push(...report.steps)
    expect(report).toMatchObject({ failures: [], exitCode: 0 })
  })

  it('together interrupt each operation twice', ({ expect }) => {
    const countOf = (operation: string) =>
      steps.filter((one) => one.operation === operation && one.wasInterrupted).length
    expect(WEEK_OPERATIONS.filter((operation) => countOf(operation) < 2)).toEqual([])
  })

  it('together make a machine sick in each way', ({ expect }) => {
    expect(new Set(steps.map(({ fault }) => fault))).toEqual(new Set(Object.keys(SICK_FAULTS)))
  })
})

describe.skipIf(NOT_LONG)(`a known bug fails its step${NOT_LONG}`, () => {
  it.concurrent.for([
    ['the verdict ignores a full disk', 'full-disk', 'standby', /rule 2: PostgreSQL .* is well/],
    ['a restored project is not published', 'recover', 'active', /rule 3: .*not published/],
    ['a drain hides the dead machine', 'drain', 'standby', /rule 3: .* is off, but .*drain/],
    ['addresses change silently', 'addresses', 'standby', /rule 2: .* all is well/],
    ['nobody finishes a deploy', 'deploy', 'active', /rule 3: .*web is down/],
  ] as const)('%s', async ([bug, step, victim, rule], { expect, signal }) => {
    const { failures } = await week(`--steps ${step} --victim ${victim}`, signal, bug)
    expect(failures).toEqual([expect.stringMatching(`^${step}: ${rule.source}`)])
  })
})
