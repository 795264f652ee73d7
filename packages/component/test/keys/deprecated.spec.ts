import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { ComponentHost, hookOf } from '../../src/host.ts'
import {
  type Component,
  HEADLINE_HOOK,
  type NodeContext,
  type RunningComponent,
  STANDALONE_HOOK,
  systemPaths,
} from '../../src/index.ts'

async function hostOf(...parts: [Partial<Component>, object][]): Promise<ComponentHost> {
  const components = parts.map(([declared, running], index): Component => {
    const load = async () => () => ({ handlers: {}, ...running }) as RunningComponent
    return { name: `part-${index}`, starts: 'always', load, ...declared }
  })
  const [clock, logger] = [createVirtualClock(), { log: () => {} }]
  const contextOf = () => ({}) as NodeContext
  const host = new ComponentHost({ clock, logger, contextOf, config: {} }, components)
  await host.prepare(systemPaths())
  await host.start()
  return host
}

it('the host finds the nine slots of a component of 0.2.0', async () => {
  const [sites, supplier] = [{ byNode: new Map() }, { supply: 'supplier' }]
  const slots = {
    management: { watch: () => {}, hasRecords: async () => true },
    ...{ naming: { is: 'naming' }, discovery: { is: 'discovery' }, judge: { is: 'judge' } },
    ...{
      promotions: { is: 'promotions' },
      maintenance: { is: 'drains' },
      tracer: { is: 'tracer' },
    },
  }
  const declared = { isJudge: true, isSupplier: true, records: 'kv/' }
  // That release left the name `hooks` to the component.
  const running = { ...slots, supplier, sites: () => sites, hooks: new Map() }
  await using host = await hostOf([declared, running])
  for (const [name, slot] of Object.entries(slots)) expect(Reflect.get(host, name)).toBe(slot)
  expect(host.sites).toBe(sites)
  expect(await host.supplier({})).toBe(supplier)
  expect(await host.withJudge(async (judge) => judge)).toBe(slots.judge)
})

it('only the component that declares it is the judge', async () => {
  await using host = await hostOf([{}, { judge: {} }], [{ isJudge: true }, {}])
  expect(host.judge).toBeUndefined()
})

it('the methods of a declaration of 0.2.0 count as its hooks', async () => {
  const component: Component = {
    name: 'old',
    async headline() {
      return [['name', this.name]]
    },
    loadStandalone: async () => undefined,
  }
  const paths = systemPaths()
  expect(await hookOf(component, HEADLINE_HOOK)?.({ paths })).toEqual([['name', 'old']])
  await expect(hookOf(component, STANDALONE_HOOK)?.(paths)).resolves.toBeUndefined()
})
