import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { SERIAL_SERVICE } from '../../../src/component/serial/plan.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

const STICK = '/dev/ttyUSB0'
const HUB = sourceOf({ hub: { image: 'hub:1', devices: [STICK] } })
const offerOf = (node: string) => ({
  ...{ service: SERIAL_SERVICE, node: node as NodeId, details: { paths: [STICK] } },
  ...{ endpoints: [], isReached: true },
})

it('a listed device is given, and its machine may then not fail', async () => {
  const kit = await deployed()
  await expect(kit.deploy(HUB)).rejects.toThrow(`no reachable full node lists ${STICK}`)
  kit.offers = [offerOf('pi')]
  const { changes, project } = await kit.deploy(HUB)
  expect(changes).toContain(`serial devices: ${STICK} of pi`)
  expect(project.notes).toContain(`It has the serial device ${STICK} of pi.`)
  const without = async (node: string) =>
    (await kit.component.placer!.forecast({})).without(new Set([node as NodeId]))
  expect(await without('pi')).toEqual([
    { severity: 'stopped', message: `the project ${name} lacks its serial device ${STICK}` },
  ])
  expect(await without('other')).toEqual([])
  expect((await kit.deploy(SHOP)).changes).toContain('serial devices: none')
  expect(await without('pi')).toEqual([])
})

it('only an admin on the network gives a device', async () => {
  const kit = await deployed()
  kit.offers = [offerOf('pi')]
  const ann = { name: 'ann', keyHash: '', namespace: 'default' }
  const deploy = (actor: object) =>
    kit.run('project.deploy', { name, source: HUB as never }, { ...ann, ...actor })
  await expect(deploy({})).rejects.toThrow('serial device needs admin on the network')
  await deploy({ useNetworkAdmin: () => {} })
})

it("a device that this machine's settings do not list is reported, and not opened", async () => {
  const kit = await deployed()
  kit.offers = [offerOf(kit.self)]
  await kit.deploy(HUB)
  await kit.component.start?.({ signal: new AbortController().signal })
  await kit.until(() =>
    expect(kit.component.findings?.({ isPoll: true })).toMatchObject([
      { message: expect.stringContaining('serialDevices no longer lists it') },
    ]),
  )
})
