import { expect, it } from 'vitest'
import { makePlan } from '../../../../src/component/cli/deploy/plan.ts'
import { planOnHosts } from '../../../../src/component/cli/deploy/plan-on-hosts.ts'
import { diskChanges } from '../../../../src/core/plan/disk-changes.ts'
import {
  type MemoryCosts,
  selectModel,
  workloadsOf,
} from '../../../../src/core/read/select-model.ts'
import type { ReadProject } from '../../../../src/read/read-project.ts'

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

it.each([
  ['fits', [], [], 'memory', 'app may keep data or sessions'],
  [
    'fits only without a copy',
    ['it needs 6 GB'],
    [],
    'disk',
    'with --survive memory it needs 6 GB',
  ],
  [
    'fits in no mode',
    ['it needs 6 GB'],
    ['it needs 4 GB'],
    'memory',
    'app may keep data or sessions',
  ],
  [
    'lacks something else',
    ['no gateway'],
    ['no gateway'],
    'memory',
    'app may keep data or sessions',
  ],
])('a large project that %s', async (_, withMemory, withDisk, survive, why) => {
  const workloads = workloadsOf({ services: { app: { image: 'gitlab/gitlab-ce' } } })
  const askNode: Parameters<typeof planOnHosts>[1] = (settings) => {
    const lacks = settings.survive === 'disk' ? withDisk : withMemory
    return Promise.resolve({ isNew: true, hosts: [], changes: [], settings, lacks })
  }
  expect(await planOnHosts(selectModel(workloads, { cpus: 2 }), askNode, true)).toMatchObject({
    selection: { survive, why, memoryMebibytes: 4_480 },
    defaults: { survive },
    found: { settings: { survive } },
  })
})

it('a limit beyond the largest VM gives a size that a node can judge', () => {
  const services = { app: { image: 'nginx', mem_limit: `${2 ** 42}` }, other: { image: 'nginx' } }
  expect(selectModel(workloadsOf({ services }), { cpus: 2 })).toMatchObject({
    memoryMebibytes: 1_048_576,
    memoryFloorMebibytes: 1_048_576,
  })
})

it('an obstacle that passes during the plan is not blamed on the mode', async () => {
  const workloads = workloadsOf({ services: { app: { image: 'redis' } } })
  const passing = ['no node lists the device']
  const askNode: Parameters<typeof planOnHosts>[1] = (settings) =>
    Promise.resolve({ isNew: true, hosts: [], changes: [], settings, lacks: passing.splice(0) })
  expect(await planOnHosts(selectModel(workloads, { cpus: 2 }), askNode, true)).toMatchObject({
    defaults: { survive: 'memory' },
    found: { lacks: [] },
  })
})

it.each([
  [undefined, /memory: {2}each host reserves 656 MiB/],
  [true, /1024 MiB reserved on a standby\n +only what the guest needs after a finished/],
])(
  'a plan for --survive disk says what is reserved, if it lacks a ceiling: %s',
  async (lacksCeiling, text) => {
    const model = { services: { web: { image: 'nginx' } } }
    const empty = { ports: [], files: [], archives: [], passwords: [], logins: [] }
    const project = { source: { name: 'shop', model, environment: {}, ...empty }, findings: [] }
    const wishes = { survive: 'disk' } as const
    const answer = { isNew: false, hosts: [], lacks: [], changes: [], lacksCeiling }
    const { lines } = await makePlan(project as unknown as ReadProject, {
      ...{ wishes, isOnlyPlan: false },
      askNode: (defaults) => Promise.resolve({ ...answer, settings: { ...defaults, ...wishes } }),
    })
    expect(lines.join('\n')).toMatch(text)
  },
)

it('a plan says what a card on the LAN opens', async () => {
  const model = {
    services: { web: { image: 'nginx', network_mode: 'host' }, db: { image: 'redis' } },
  }
  const empty = { ports: [], files: [], archives: [], passwords: [], logins: [] }
  const project = { source: { name: 'shop', model, environment: {}, ...empty }, findings: [] }
  const wishes = { lanDevice: true }
  const answer = { isNew: true, hosts: [], lacks: [], changes: [] }
  const { lines } = await makePlan(project as unknown as ReadProject, {
    ...{ wishes, isOnlyPlan: true },
    askNode: (defaults) => Promise.resolve({ ...answer, settings: { ...defaults, ...wishes } }),
  })
  expect(lines.join('\n')).toMatch(
    /^LAN device .* reach everything.*\n +every port of web is open/m,
  )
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

it('a plan describes the link, and refuses a target delay without replicated memory', async () => {
  const model = { services: { app: { image: 'redis' } } }
  const empty = { ports: [], files: [], archives: [], passwords: [], logins: [] }
  const project = { source: { name: 'shop', model, environment: {}, ...empty }, findings: [] }
  const link = { bytesPerSecond: 117_500_000, source: 'ports' } as const
  const answer = { isNew: true, hosts: ['a', 'b'] as never, lacks: [], changes: [], link }
  const planWith = (wishes: Parameters<typeof makePlan>[1]['wishes'], costs: MemoryCosts = {}) =>
    makePlan(project as unknown as ReadProject, {
      ...{ wishes, isOnlyPlan: true },
      askNode: (defaults) =>
        Promise.resolve({ ...answer, ...costs, settings: { ...defaults, ...wishes } }),
    })
  const { lines, warnings } = await planWith({ maxDelayMs: 500 })
  expect(lines.join('\n')).toMatch(/^link +.* not measured.*\n.* 84 MB\/s of uploads/m)
  expect(warnings.join()).not.toContain('--max-delay')
  expect((await planWith({ survive: 'disk' })).lines.join('\n')).not.toMatch(/^link/m)
  await expect(planWith({ maxDelayMs: 500, survive: 'disk' })).rejects.toThrow('leave out')
  await expect(planWith({ maxDelayMs: 500 }, { hashPauseMs: 9 })).rejects.toThrow('has to hash')
})
