import { expect, it, vi } from 'vitest'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE } from '../../packages/node/test/volumes-kit.ts'

it('leave confirms the removal, lists the data that is lost, and disconnects', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  await ann.found()
  await bob.join(ann)
  await vi.waitFor(
    async () => expect(await must('nodes', ...bob.at)).toContain('connected directly'),
    PATIENCE,
  )
  await bob.type('list') // starts its engine
  const wish = { name: 'web', sizeBytes: 2 ** 20, copies: 1, on: [bob.node] }
  await vi.waitFor(() => ann.ask('volume.create', wish), PATIENCE)
  await bob.untilHealthyOn('web', [bob])
  const said = await must('leave', '--force', ...bob.at)
  expect(said).toContain('no longer a member')
  expect(said.match(/only node with .*/g)).toEqual(['only node with the data of volume web.'])
  await vi.waitFor(async () => {
    expect(await must('nodes', ...ann.at)).not.toMatch(new RegExp(`${bob.node}.*  connected`))
  }, PATIENCE)
})
