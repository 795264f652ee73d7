import { mayWriteFormat } from '@mycelium/component'
import { expect, it } from 'vitest'
import { openManagement } from './management-kit.ts'

it('a later format may be written only while every member promises to read it', async () => {
  const { one, two, three, machineOf, time } = await openManagement(['full', 'full', 'light'])
  const context = machineOf(one).stateContext!
  const untilAnnounced = (count: number) =>
    time.until(async () =>
      expect(context.directory.offersOf('mycelium-formats')).toHaveLength(count),
    )
  const answers = () => [2, 3, 4].map((version) => mayWriteFormat(context, 'log', version))
  machineOf(one).lastingFormats = { log: 4, index: 1 }
  machineOf(two).lastingFormats = { log: 4, index: 1 }
  await untilAnnounced(2)
  expect(answers()).toEqual([false, false, false])

  await time.during(three.kill())
  expect(answers(), 'an older member is off').toEqual([false, false, false])

  machineOf(three).lastingFormats = { log: 3 }
  await time.during(three.start())
  await untilAnnounced(3)
  expect(answers()).toEqual([true, true, false])
  expect(mayWriteFormat(context, 'index', 1)).toBe(false)

  await time.during(three.kill())
  expect(answers(), 'a member that has promised is off').toEqual([true, true, false])

  machineOf(three).lastingFormats = {}
  await time.during(three.start())
  await untilAnnounced(2)
  expect(answers()).toEqual([false, false, false])
})
