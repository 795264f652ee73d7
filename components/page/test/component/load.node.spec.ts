import { expect, it } from 'vitest'
import type { MachineLoad } from '../../src/component/load/commands.ts'
import { openNetwork } from './page-kit.ts'

it('shows the load of the machines that answer, and a sample a minute of one', async () => {
  const { one, two, three, say, time } = await openNetwork(['full', 'light', 'light'])
  await say(one, 'page on')
  await time.pass(125_000)
  const show = async (input: object): Promise<MachineLoad[]> =>
    ((await time.during(one.call('load.show', input))) as { machines: MachineLoad[] }).machines
  const [{ day = [] } = {}] = await show({ node: two.id })
  expect(day.slice(0, 3).map(({ at }) => Math.round((at - day[0]!.at) / 60_000))).toEqual([0, 1, 2])

  three.disconnect()
  expect(await show({})).toMatchObject([
    { node: one.id, day: [], peers: [{ node: two.id }] },
    { node: two.id, day: [], peers: [{ node: one.id }] },
  ])
  expect(await show({ node: three.id })).toEqual([])
})
