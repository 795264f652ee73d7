import { expect, it, vi } from 'vitest'
import { must, Place } from './commands-kit.ts'
import { Machine, PATIENCE } from './volumes-kit.ts'

it('a node that leaves hears that it was let go, and is connected no more', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  await ann.found()
  await bob.join(ann)
  await vi.waitFor(
    async () => expect(await must('nodes', ...bob.at)).toContain('connected directly'),
    PATIENCE,
  )
  expect(await must('leave', ...bob.at)).toContain('a member no more')
  await vi.waitFor(async () => {
    expect(await must('nodes', ...ann.at)).not.toMatch(new RegExp(`${bob.node}.*  connected`))
  }, PATIENCE)
})
