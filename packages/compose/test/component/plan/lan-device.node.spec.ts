import { expect, it } from 'vitest'
import { makePlan } from '../../../src/component/cli/deploy/plan.ts'
import type { ProjectSettings } from '../../../src/component/commands.ts'
import { HOST_MODE_OFFER } from '../../../src/core/model/lan-device.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import type { ReadProject } from '../../../src/read/read-project.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

const MAC = '02:00:00:00:00:aa'
const lan = {
  driver: 'ipvlan',
  driver_opts: { parent: 'eth1' },
  ipam: { config: [{ subnet: '192.168.1.0/24' }] },
}
const ON_LAN = sourceOf({ dns: {} }, { model: { services: {}, networks: { lan } } })

it('a card is added, kept and removed, each with one restart at most', async () => {
  const kit = await deployed()
  expect((await kit.deploy(SHOP, { lanDevice: true })).changes).toEqual([
    'card on the LAN: added, with a new system, which restarts all services',
  ])
  kit.changeVm({ lanMac: MAC })
  kit.lan.devices = [{ vm: name, mac: MAC, address: '192.168.1.57', standbys: [], notes: ['hm'] }]
  const { changes, project } = await kit.deploy()
  expect(changes).toEqual([])
  expect(project.notes).toEqual([`On the LAN it is the device ${MAC}, with 192.168.1.57.`, 'hm'])
  await kit.deploy(SHOP, { lanDevice: false })
  expect(kit.changes).toEqual(['vm.change', 'vm.change'])
  expect(kit.vm).toMatchObject({ lanDevice: false })
})

it('giving and keeping a card need admin on the network, and removing it does not', async () => {
  const kit = await deployed()
  const ann = { name: 'ann', keyHash: '', namespace: 'default' }
  const deploy = (wishes: ProjectSettings, actor: object = ann) =>
    kit.run('project.deploy', { name, source: SHOP as never, wishes }, { ...ann, ...actor })
  const refusal = 'being a device on the LAN needs admin on the network'
  await expect(deploy({ lanDevice: true })).rejects.toThrow(refusal)
  expect(kit.changes).toEqual([])
  await deploy({ lanDevice: true }, { useNetworkAdmin: () => {} })
  kit.changeVm({ lanMac: MAC })
  await expect(deploy({})).rejects.toThrow(refusal)
  await deploy({ lanDevice: false })
})

it('a network on the LAN needs the card, and may have the subnet of the LAN', async () => {
  const kit = new ProjectsKit()
  kit.lan.subnets = ['192.168.1.0/24']
  expect((await kit.plan(ON_LAN)).lacks).toEqual([expect.stringMatching(/give --lan-device$/)])
  const { lacks, warnings } = await kit.plan(ON_LAN, { lanDevice: true })
  expect([lacks, warnings]).toEqual([[], undefined])
})

it('the plan offers the card only if it is missing, and says if no service uses it', async () => {
  const kit = new ProjectsKit()
  const findings = [{ file: '', severity: 'warning', message: HOST_MODE_OFFER }]
  const warningsOf = async (source: ProjectSource, wishes: ProjectSettings, asked = wishes) => {
    const init = { wishes, askNode: () => kit.plan(source, asked), isOnlyPlan: true }
    return (await makePlan({ source, findings } as unknown as ReadProject, init)).warnings.join()
  }
  const onHost = sourceOf({ hub: { network_mode: 'host' } })
  expect(await warningsOf(onHost, {})).toContain('give --lan-device')
  expect(await warningsOf(onHost, { lanDevice: true })).toBe('')
  expect(await warningsOf(SHOP, { lanDevice: true })).toContain('no service uses the card')
  await expect(warningsOf(onHost, { lanDevice: true }, {})).rejects.toThrow('the daemon lacks')
})
