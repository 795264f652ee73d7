import { expect, it } from 'vitest'
import { planOnHosts } from '../../../src/component/cli/plan-on-hosts.ts'
import { selectModel, workloadsOf } from '../../../src/core/read/select-model.ts'

/** Plans one service against a fake node, which echoes the defaults that it was given. */
function plan(image: string, hashPauseMs?: number): ReturnType<typeof planOnHosts> {
  const selection = selectModel(workloadsOf({ services: { app: { image } } }), { cpus: 2 })
  const answer = { isNew: true, hosts: [], lacks: [], changes: [], hashPauseMs }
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
  expect(await plan(image, 160)).toMatchObject({
    selection: { survive: best, why: expect.stringContaining('up to 160 ms') as string },
    defaults: { survive: 'disk' },
    found: { settings: { survive: 'disk' } },
  })
})
