/** Tests the placement rules and the target delay of projects. */
import { expect, it } from 'vitest'
import { deployed, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

it('a project keeps its rules over deploys, until one changes them', async () => {
  const kit = await deployed(SHOP, { rules: { require: ['ssd'] } })
  expect(kit.vm?.rules).toEqual({ require: ['ssd'] })
  expect(await kit.plan()).toMatchObject({ changes: [], settings: { rules: { require: ['ssd'] } } })
  await kit.deploy()
  await kit.deploy(SHOP, { rules: { require: ['ssd'] } })
  expect(kit.changes).toEqual([])
  expect((await kit.deploy(SHOP, { rules: { prefer: ['ssd'] } })).changes).toEqual([
    'rules: --require ssd --prefer ssd; mycelium rebalance applies them',
  ])
  expect(kit.changes).toEqual(['vm.rules'])
  await expect(kit.plan(SHOP, { rules: { avoid: ['sdd'] } })).rejects.toThrow('labels are ssd')
})

it('a project keeps its target delay over deploys, until one changes it', async () => {
  const kit = await deployed(SHOP, { maxDelayMs: 500 })
  await kit.deploy()
  await kit.deploy(SHOP, { maxDelayMs: 500 })
  expect([kit.vm?.maxDelayMs, kit.changes]).toEqual([500, []])
  expect((await kit.deploy(SHOP, { maxDelayMs: 0 })).changes).toEqual(['target delay: auto'])
  expect(kit.changes).toEqual(['vm.change'])
  expect(kit.lines.join()).not.toContain('restarting')
})
