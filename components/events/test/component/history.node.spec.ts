import type { TestNode } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import type { NetworkEvent } from '../../src/core/merge-events.ts'
import { openEvents } from './events-kit.ts'

async function openHistory(...given: Parameters<typeof openEvents>) {
  const opened = await openEvents(...given)
  const { time } = opened
  return {
    ...opened,
    /** Returns a function with which a node reports an event of the project `photos`. */
    reporterOf: async (node: TestNode) => {
      const { history } = await node.contextWith([])
      return async (message: string): Promise<void> => {
        history?.record({ type: 'project.changed', subject: 'photos', message })
        await time.pass(1_000)
      }
    },
    messagesAt: async (node: TestNode, input: object): Promise<string[]> => {
      const found = (await time.during(node.call('events.list', input))) as {
        events: NetworkEvent[]
      }
      return found.events.map(({ message }) => message)
    },
  }
}

it('an event outlives the light node that reported it, and restarts of the full node', async () => {
  const { one, two, time, reporterOf, messagesAt } = await openHistory(['full', 'light'])
  await (
    await reporterOf(two)
  )('photos was deployed.')
  await time.during(two.kill())
  await time.during(one.kill())
  await time.during(one.start())
  expect(await messagesAt(one, { subject: 'photos' })).toEqual(['photos was deployed.'])
})

it('a node that was cut off says that events are missing, and delivers its own later', async () => {
  const { one, two, time, run, reporterOf, messagesAt } = await openHistory(['full', 'light'])
  const report = await reporterOf(two)
  two.disconnect()
  await report('photos stopped.')
  const { stdout, stderr } = await run(two, 'events photos')
  expect(stdout).toContain('photos stopped.')
  expect(stderr).toBe(`Events may be missing: the history of ${one.id} was not read.\n`)
  expect(await messagesAt(one, { subject: 'photos' })).toEqual([])
  await two.connect()
  await time.pass(1_000)
  expect(await messagesAt(one, { subject: 'photos' })).toEqual(['photos stopped.'])
})

it('the other full nodes fill the gap of one that was off', async () => {
  const { one, three, time, reporterOf, messagesAt } = await openHistory()
  await time.during(three.kill())
  await (
    await reporterOf(one)
  )('photos was deployed.')
  await time.during(one.kill())
  await time.during(three.start())
  expect(await messagesAt(three, { subject: 'photos' })).toEqual(['photos was deployed.'])
})

it('tells once that a machine went, returned and was removed, whoever saw it', async () => {
  const { network, one, three, time, messagesAt } = await openHistory()
  for (const step of [
    () => {},
    () => three.disconnect(),
    () => three.connect(),
    () => network.revoke(three),
  ]) {
    await step()
    await time.pass(20_000)
  }
  const messages = await messagesAt(one, { subject: three.id })
  expect(
    messages
      .slice(1)
      .map((text) => text.replace(`${three.id} `, ''))
      .sort(),
  ).toEqual([
    'became unreachable.',
    'is no longer a machine of the network.',
    'is reachable again.',
    'lost the majority of the voters.',
    'reached a majority of the voters again.',
  ])
})

it('selects the newest events by their number and their time', async () => {
  const { one, run, reporterOf } = await openHistory(['full'])
  const report = await reporterOf(one)
  for (const message of ['first', 'second', 'third']) await report(message)
  expect((await run(one, 'events photos -n 2 --since 1h')).stdout).toMatch(
    /^[\d-]{10} [\d:]{8} +second\n.* third\n$/,
  )
  expect((await run(one, 'events --before 2001-01-31')).stdout).toBe('There are no such events.\n')
  await expect(run(one, 'events --since yesterday')).rejects.toThrow('yesterday is no time')
})
