import { defineComponent, type StateService } from '@mycelium/component'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import type { NodeId } from '@mycelium/interface'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { vmComponents } from '../../../src/component/component.ts'
import { UserData } from '../../../src/component/own-loader/user-data.ts'
import { NewFormats } from '../../../src/component/placement/new-formats.ts'
import { templateOf } from '../../../src/component/template.ts'
import { VmStore } from '../../../src/component/store.ts'
import { someVm } from '../../some-vm.ts'

const cloudInit = '#cloud-config\npassword: héllo\n'

/** Starts a network with a VM of an older release. Only the declaration of the secret runs. */
async function start() {
  const clock = createVirtualClock()
  const declared = vmComponents.find(({ records }) => records === VMS_PREFIX)
  const component = defineComponent({
    name: 'vms',
    secretRecords: [VMS_PREFIX],
    loadSecret: async () => (await declared?.loadSecret?.()) ?? [],
    load: async () => () => ({ handlers: {} }),
  })
  const network = await createTestNetwork({ clock }, { components: [component] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [full, host, other] = [
    await network.add('full'),
    await network.add('light'),
    await network.add('light'),
  ]
  const old = { reached: true, away: [] as NodeId[] }
  const placement = {
    isReadByAll: () => !old.reached,
    unknownToRead: () => old.away,
    haveOffloads: () => true,
  }
  const partsOf = async (node: TestNode) => {
    const context = await node.contextWith<StateService>(['state'])
    const store = new VmStore(context)
    onTestFinished(() => store[Symbol.asyncDispose]())
    const { signal: stopped } = new AbortController()
    const formats = new NewFormats({ ...context, network: 'garden' }, placement)
    const userData = new UserData({ ...context, formats, definitions: () => store, stopped })
    return { id: context.membership.node, node, store, userData, state: context.state }
  }
  const parts = {
    full: await partsOf(full),
    host: await partsOf(host),
    other: await partsOf(other),
  }
  const { store, userData, state } = parts.full
  await store.create(someVm({ version: 10, firmware: 'bios', hosts: [parts.host.id], cloudInit }))
  const pass = async () => {
    await clock.advance(6_000)
    userData.reconcile(store.all)
    await clock.advance(6_000)
    return store.get('db')!
  }
  const stored = async () => Buffer.from((await state.get(`${VMS_PREFIX}db`))!.value).toString()
  return { ...parts, network, clock, old, pass, stored }
}

it('is sealed once no host or gateway of an older release is left', async () => {
  const { full, host, other, old, pass, stored } = await start()
  expect(await host.userData.openedForHost(await pass())).toMatchObject({ version: 10, cloudInit })
  Object.assign(old, { reached: false, away: [host.id] })
  expect((await pass()).version).toBe(10)
  old.away = []
  const vm = await pass()
  expect(vm.version).toBe(11)
  expect(await stored()).not.toContain('password')
  expect(await host.userData.openedForHost(vm)).toMatchObject({ cloudInit })
  expect(templateOf(full.userData.opened(vm)).settings).toMatchObject({ cloudInit })
  expect(other.userData.opened(vm).cloudInit).toBeUndefined()
})

it("includes a TPM's key, which only the hosts and a template get", async () => {
  const { full, host, other, pass, stored, network } = await start()
  const tpmKey = 'a2V5IG9mIHRoZSBUUE0='
  await full.store.change('db', ({ cloudInit: _, ...now }) =>
    full.userData.sealed({ ...now, tpm: true, tpmKey }),
  )
  const vm = await pass()
  expect(vm.version).toBe(13)
  expect(await stored()).not.toContain(tpmKey)
  expect(await host.userData.openedForHost(vm)).toMatchObject({ tpmKey })
  expect(other.userData.opened(vm).tpmKey).toBeUndefined()
  const { settings, extras } = templateOf(full.userData.opened(vm))
  expect([settings.tpm, settings.cloudInit, extras?.tpmKey]).toEqual([true, undefined, tpmKey])
  await network.revoke(host.node)
  await pass()
  const { stdout } = await full.node.run('secrets')
  expect([stdout.includes('tpm/db'), stdout.includes('user-data/db')]).toEqual([true, false])
})

it('is opened by a new host, and reported when a host is revoked', async () => {
  const { full, host, other, old, pass, clock, network } = await start()
  old.reached = false
  await pass()
  const vm = await full.store.change('db', (now) => ({ ...now, hosts: [other.id] }))
  const opening = other.userData.openedForHost(vm)
  await clock.advance(6_000)
  expect(await opening).toMatchObject({ cloudInit })
  await network.revoke(host.node)
  await pass()
  expect((await full.node.run('secrets')).stdout).toContain('user-data/db')
  expect(full.userData.opened(full.store.get('db')!)).toMatchObject({ cloudInit })
})
