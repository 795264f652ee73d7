import { join } from 'node:path'
import { ask } from '@mycelium/component'
import { expect, it } from 'vitest'
import { must, Place } from './commands-kit.ts'

it('a component of 0.2.0 has its whole context, and the node uses its slot', async () => {
  await using place = new Place()
  await must('init', '--name', 'garden', '--data-dir', place.path('n'))
  const file = join(import.meta.dirname, 'programs/released-component.ts')
  place.put('etc/config.yaml', `components: ['${file}']`)
  const { socket } = await place.start('n')
  const { text } = await ask(socket, { method: 'POST', path: '/v1/commands/old.show', body: '{}' })
  expect(JSON.parse(text)).toEqual({
    traced: expect.arrayContaining(['old.show']) as unknown,
    isTrial: false,
    isInTry: false,
    secretCount: expect.any(Number) as unknown,
    kinds: ['function', 'function', 'function', 'function'],
  })
})
