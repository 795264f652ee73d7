import { readFileSync } from 'node:fs'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { component } from '../examples/safe.ts'
import { createTestNetwork, type TestNode } from '../src/testing.ts'

it('the example has at most 120 lines', () => {
  const text = readFileSync(new URL('../examples/safe.ts', import.meta.url), 'utf8')
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(120)
})

it('the example follows a join and a revocation without code of its own for either', async () => {
  const clock = createVirtualClock()
  const network = await createTestNetwork({ clock }, { components: [component] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [first] = network.nodes as [TestNode]
  const run = async (node: TestNode, name: string, input: object) => {
    const [result] = await Promise.all([node.call(name, input), clock.advance(2_000)])
    return result as { code: string; isRight: boolean }
  }
  const found = () => first.problems().map(({ name }) => name)
  const { code } = await run(first, 'safe.new-code', { digits: 4 })
  expect(found()).toEqual(['safe-weak'])

  const [full, light] = [await network.add('full'), await network.add('light')]
  await clock.advance(2_000)
  expect(await run(first, 'safe.try', { node: full.id, code })).toEqual({ isRight: true })
  expect(await run(full, 'safe.try', { node: full.id, code: 'x' })).toEqual({ isRight: false })
  await expect(run(light, 'safe.try', { node: full.id, code })).rejects.toThrow()
  expect(full.audit.at(-1)).toMatchObject({ event: 'peer:safe', node: light.id })

  await network.revoke(full)
  await clock.advance(2_000)
  expect(found()).toEqual(['secret-known', 'safe-weak'])
  await run(first, 'safe.new-code', {})
  expect(found()).toEqual([])
})
