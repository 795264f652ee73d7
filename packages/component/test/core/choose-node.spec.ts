import { expect, it } from 'vitest'
import { chooseNode, type NodesHere } from '../../src/core/choose-node.ts'

const choice = (own: NodesHere['own'], ...devNetworks: string[]) => chooseNode({ own, devNetworks })

it("chooses this machine's node if there is no dev network", () => {
  expect([choice('none'), choice('configured'), choice('running')]).toEqual([{}, {}, {}])
})

it('chooses the only dev network if this machine has no node of its own', () => {
  expect(choice('none', '/tmp/a')).toEqual({
    dataDir: '/tmp/a',
    hint: 'in the dev network /tmp/a',
  })
})

it.each(['configured', 'running'] as const)(
  "never chooses a dev network if this machine's node is %s",
  (own) => {
    expect(choice(own, '/tmp/a')).toEqual({
      hint: "using this machine's node; for the dev network, add --data-dir /tmp/a",
    })
  },
)

it('requires --data-dir if there are several dev networks', () => {
  expect(() => choice('none', '/tmp/a', '/tmp/b')).toThrow(
    '2 dev networks run here: add --data-dir /tmp/a or --data-dir /tmp/b',
  )
})
