/** Many VMs behind one gateway, each with a virtual IP and a name, between real kernels. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { KnownOffer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { FORMER_VMS_MAX, GATEWAY_SERVICE } from '../../src/constants.ts'
import { hostOf, macOf, type NetworkedVm } from '../../src/core/networked-vm.ts'
import { type LanPlan, type Refusal, withPublication } from '../../src/core/plan.ts'
import { withRouting } from '../../src/core/routes.ts'
import { someVm } from '../some-vm.ts'
import { GATEWAYS, PATIENCE, Site } from './site.ts'

const COUNT = shortOrLong(72, 250)
const GUESTS = join(
  import.meta.dirname,
  '../../../../packages/gateway/test/programs/many-guests.ts',
)
const [FIRST, SECOND] = GATEWAYS as [NodeId, NodeId]
const OLDER = { service: GATEWAY_SERVICE, node: 'old', endpoints: [], isReached: false }

const mayRun = spawnSync('unshare', ['--net', 'ip', '-V']).status === 0
const NOT_TRIED = mayRun ? '' : ' (not tried: it needs root and iproute2)'

const vms = Array.from({ length: COUNT }, (_, index) => {
  const address = `10.77.0.${3 + index}`
  const network = { mac: macOf(address), address: `${address}/24`, router: '10.77.0.1' }
  return someVm({ name: `vm-${index}`, network, gateways: GATEWAYS })
})

type Change = (plan: LanPlan, vm: NetworkedVm) => LanPlan | Refusal

const published: Change = (plan, { name: vm, id }) => {
  const ports = [{ protocol: 'tcp', own: 80, guest: 80, count: 1 }] as const
  return withPublication(plan, { vm, id, isShared: false, ports })
}
const routed: Change = (plan, { name: vm, id }) =>
  withRouting(plan, { route: { vm, id, names: [`${vm}.example.org`], isPublic: false } }, '')

/** Makes one change for many VMs, since each command would wait for its address. */
async function changeFor(site: Site, all: readonly NetworkedVm[], change: Change): Promise<void> {
  const step = (plan: LanPlan | Refusal, vm: NetworkedVm) =>
    'problem' in plan ? plan : change(plan, vm)
  await site.stored?.change(async (plan) => all.reduce<LanPlan | Refusal>(step, plan), {})
}

async function expectAnswers(site: Site, holder: NodeId): Promise<void> {
  const listed = await vi.waitUntil(
    async () => {
      const list = await site.command('house.list', {})
      return (
        [...list.vms, list.shared].every((one) => one?.holder === holder && one.address) && list
      )
    },
    { ...PATIENCE, interval: 1_000 },
  )
  const addresses = new Map(listed.vms.map(({ vm, address = '' }) => [vm, address]))
  expect(new Set(addresses.values()).size).toBe(COUNT)
  for (const { name: vm } of vms) {
    const [address = '', shared = ''] = [addresses.get(vm), listed.shared?.address]
    expect(await site.lan.ask('resolve', `${vm}.garden.local`)).toBe(address)
    expect(await site.lan.ask('get', address, vm)).toBe(`${vm} on 80`)
    expect(await site.lan.ask('get', shared, `${vm}.example.org`)).toMatch(`${vm} on `)
  }
}

it.skipIf(!mayRun)(
  `${COUNT} publications answer through one gateway, and then through its successor${NOT_TRIED}`,
  { timeout: 600_000 },
  async () => {
    await using site = new Site()
    site.vms = vms
    await site.start(1_000)
    await site.startGateway(FIRST, { isPatient: true })
    await site.command('house.range', { range: '192.168.1.4-254' })
    const guests = new NamespaceProcess<{ serve: (...args: unknown[]) => Promise<void> }>({
      program: GUESTS,
    })
    onTestFinished(() => guests.end('kill'))
    const cards = vms.map(({ name: vm, network }) => ({
      vm,
      mac: network?.mac,
      address: hostOf(network?.address ?? ''),
    }))
    await guests.ask('serve', cards, GATEWAYS, join(site.folder, 'links'))

    const publish = (vm: string) =>
      site.command('house.publish', { vm, ports: ['80'], isShared: false })
    const route = (vm: string) =>
      site.command('house.route', { vm, names: [`${vm}.example.org`], isPublic: false })
    await changeFor(site, vms.slice(0, FORMER_VMS_MAX), published)
    site.offers.set(OLDER.node, [OLDER as unknown as KnownOffer])
    await expect(publish(`vm-${FORMER_VMS_MAX}`)).rejects.toThrow(
      'the gateway old is too old for more than 64 publications',
    )
    site.offers.delete(OLDER.node)
    await changeFor(site, vms.slice(FORMER_VMS_MAX, -1), published)
    await site.settle()
    await publish(`vm-${COUNT - 1}`)
    await route('vm-0')
    await changeFor(site, vms.slice(1), routed)
    await site.settle()
    await expectAnswers(site, FIRST)

    await site.startGateway(SECOND, { isPatient: true })
    await site.settle()
    await site.kill(FIRST)
    await expectAnswers(site, SECOND)
  },
)
