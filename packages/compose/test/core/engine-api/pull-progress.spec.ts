import { expect, it } from 'vitest'
import { type PullMessage, PullProgress } from '../../../src/core/engine-api/pull-progress.ts'

const steps = (id: string, status: string, mebibytes: number): PullMessage[] =>
  Array.from({ length: 100 }, (_, index) => {
    const total = mebibytes * 2 ** 20
    return { id, status, progressDetail: { current: (total * (index + 1)) / 100, total } }
  })

it('reports each quarter of a large layer, and only the end of a small one', () => {
  const progress = new PullProgress()
  const messages = [
    ...['a', 'b'].map((id) => ({ id, status: 'Pulling fs layer' })),
    ...steps('a', 'Downloading', 1),
    { id: 'a', status: 'Pull complete' },
    ...steps('b', 'Downloading', 40),
    ...steps('b', 'Extracting', 40),
    { id: 'b', status: 'Pull complete' },
  ]
  expect(messages.flatMap((one) => progress.take(one) ?? [])).toEqual([
    'layer 1 of 2',
    ...[25, 50, 75].map((percent) => `downloading a layer of 40 MiB, ${percent} %`),
    ...[25, 50, 75].map((percent) => `unpacking a layer of 40 MiB, ${percent} %`),
    'layer 2 of 2',
  ])
})
