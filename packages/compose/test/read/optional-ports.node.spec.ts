import { expect, it } from 'vitest'
import { read } from './folder-kit.ts'

it('warns of each optional port that is none', async () => {
  const { warnings } = await read({
    'compose.yaml': `services:
  a:
    image: a
    labels:
      mycelium.optional-ports: "abc, 21,7000-7010,"
      other: label
  b:
    image: b
    labels:
      - mycelium.optional-ports=90-80,70000
      - other=label`,
  })
  expect(warnings.filter((line) => line.includes('optional-ports'))).toEqual([
    expect.stringMatching(/^compose.yaml:5: .*: "abc" is neither a port nor a range/),
    expect.stringMatching(/^compose.yaml:10: .*: "90-80" is neither/),
    expect.stringMatching(/^compose.yaml:10: .*: "70000" is neither/),
  ])
})
