import { expect, it } from 'vitest'
import { makePlan } from '../../../src/component/cli/deploy-plan.ts'
import { planOnHosts } from '../../../src/component/cli/plan-on-hosts.ts'
import { diskChanges } from '../../../src/core/disk-changes.ts'
import { type MemoryCosts, selectModel, workloadsOf } from '../../../src/core/read/select-model.ts'
import type { ReadProject } from '../../../src/read/read-project.ts'

/** Plans one service against a fake node, which echoes the defaults that it was given. */
function plan(image: string, costs: MemoryCosts = {}): ReturnType<typeof planOnHosts> {
  const selection = selectModel(workloadsOf({ services: { app: { image } } }), { cpus: 2 })
  const answer = { isNew: true, hosts: [], lacks: [], changes: [], ...costs }
  return planOnHosts(selection, (settings) => Promise.resolve({ ...answer, settings }), true)
}

it('a new project gets --survive memory if no host hashes memory pages', async () => {
  const memory = { survive: 'memory' }
  expect(await plan('redis')).toMatchObject({ selection: memory, found: { settings: memory } })
})

it.each([
  ['redis', 'disk'],
  ['nginx', 'restart'],
])('%s gets --survive disk and a pause estimate if a host hashes memory', async (image, best) => {
  expect(await plan(image, { hashPauseMs: 160 })).toMatchObject({
    selection: { survive: best, why: expect.stringContaining('up to 160 ms') as string },
    defaults: { survive: 'disk' },
    found: { settings: { survive: 'disk' } },
  })
})

const emulationCost = 'the guest would be emulated'

it.each([true, false])(
  'on hosts whose CPUs differ, the plan advises disk and says what memory costs (new: %s)',
  async (isNew) => {
    const model = { services: { app: { image: 'redis' } } }
    const empty = { ports: [], files: [], archives: [], passwords: [], logins: [] }
    const source = { name: 'shop', model, environment: {}, ...empty }
    const answer = { isNew, hosts: [], lacks: [], changes: [], emulationCost }
    const { lines } = await makePlan({ source, findings: [] } as unknown as ReadProject, {
      wishes: {},
      isOnlyPlan: true,
      askNode: (settings) =>
        Promise.resolve({ ...answer, settings: isNew ? settings : { survive: 'disk' } }),
    })
    expect(lines.at(-1)).toContain(`keep --survive disk: with --survive memory ${emulationCost}`)
  },
)

it('a change to memory on such hosts lists the emulation among its effects', () => {
  const now = { survive: 'disk', emulationCost } as const
  expect(diskChanges(now, { survive: 'memory' })).toContain(
    `with --survive memory ${emulationCost}`,
  )
  expect(diskChanges(now, { survive: 'restart' }).join()).not.toContain(emulationCost)
})
