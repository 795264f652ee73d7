import { expect, it } from 'vitest'
import { death, type Scene } from '../../../src/drill/maintenance/steps.ts'
import { DrillFailedError } from '../../../src/drill/until.ts'

function kill({ isSurvived = true, isServed = true }): Promise<string> {
  return death({
    round: 0,
    active: { id: 'a', name: 'ann', pullPlug: () => {}, restorePower: () => {} },
    machines: { ask: () => ({ machines: [{ node: 'a', isSurvived }], lines: ['Its words.'] }) },
    whileOff: () =>
      isServed ? Promise.resolve() : Promise.reject(new DrillFailedError('no answer')),
  } as unknown as Scene)
}

it('a death fails the drill if its outcome is not the one that capacity has foretold', async () => {
  expect(await kill({})).toContain('ann')
  await expect(kill({ isSurvived: false })).rejects.toThrow('served without ann, but capacity')
  await expect(kill({ isServed: false })).rejects.toThrow(
    'no answer; capacity had said: Its words.',
  )
})
