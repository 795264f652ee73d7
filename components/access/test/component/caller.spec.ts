import { createUptimeClock } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import { Caller } from '../../src/component/caller.ts'

it('filters every list that the rule names, and adds none that the result lacks', async () => {
  const owned = ['shop', 'blog'].map((name) => ({ name, namespace: name }))
  const store = { tryRead: async () => undefined }
  const deps = {
    clock: createUptimeClock(),
    logger: { log: () => {} },
    store,
    contents: { listTargets: async () => owned },
    running: new Map(),
    askState: (work: () => unknown) => work(),
  }
  const caller = new Caller(deps as never, { grantsIn: () => new Map([['shop', 'read']]) } as never)
  const lists = { field: 'vms', by: 'vm', also: ['routes'] }
  using admission = await caller.admit({ role: 'read', on: 'anywhere', lists }, {})
  const [own, other] = [{ vm: 'shop' }, { vm: 'blog' }]
  expect(await admission.filter({ vms: [other], routes: [own, other] })).toEqual({
    vms: [],
    routes: [own],
  })
  expect(await admission.filter({ vms: [own] })).toStrictEqual({ vms: [own] })
})
