import type { TestNode } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import { openManagement, problemsOf } from './management-kit.ts'

async function openSettings(...given: Parameters<typeof openManagement>) {
  const opened = await openManagement(...given)
  const { network, machineOf, time } = opened
  return {
    ...opened,
    /** Returns the value that each node runs with. */
    valuesOf: (key: string) =>
      network.nodes.map((node) => machineOf(node).settings.good.values[key]),
    untilRollout: (node: TestNode, state: string) =>
      time.until(async () =>
        expect(await node.call('settings.rollout')).toMatchObject({ rollout: { state } }),
      ),
  }
}

it('restarts one machine at a time, the light one first and the leader last', async () => {
  const { network, one, say, valuesOf, restarts, overlaps } = await openSettings([
    'full',
    'full',
    'full',
    'light',
  ])
  expect(await say(one, 'config set cacheSize 5')).toContain('revision 1 is on 4 of 4 nodes')
  expect(valuesOf('cacheSize')).toEqual(['5', '5', '5', '5'])
  expect(restarts.map((node) => network.nodes.indexOf(node)).join()).toMatch(/^3,\d,\d,0$/)
  expect(overlaps).toEqual([])
  expect(await one.status()).toContain('settings: revision 1 is on 4 of 4 nodes')
  expect(await say(one, 'config set cacheSize 5')).toContain('nothing changes')
  expect(restarts).toHaveLength(4)
})

it('sets, unsets and rolls back values, also for one node, and lists the revisions', async () => {
  const { one, two, say, valuesOf, restarts, untilRollout } = await openSettings()
  const change = async (line: string): Promise<unknown[]> => {
    await say(one, `config ${line} --no-wait`)
    await untilRollout(one, 'done')
    return valuesOf('logLevel')
  }
  await change('set logLevel warn')
  expect(await change(`set logLevel debug --on ${two.id}`)).toEqual(['warn', 'debug', 'warn'])
  expect(await change('unset logLevel')).toEqual([undefined, 'debug', undefined])
  await expect(change('unset logLevel')).rejects.toThrow(`unset it with --on ${two.id}`)
  expect(await change('rollback 1')).toEqual(['warn', 'warn', 'warn'])
  expect(await say(two, 'config history')).toMatch(/\n4 .* rollback 1\n$/)
  expect(restarts).toEqual([])
})

it('writes no revision for an invalid change, or for a light node', async () => {
  const { one, two, say } = await openSettings(['full', 'light'])
  await expect(say(one, 'config set cacheSize 0')).rejects.toThrow('must be positive')
  await expect(say(one, 'config set address a')).rejects.toThrow('differs on each machine')
  await expect(say(one, 'config rollback 7')).rejects.toThrow('there is no revision 7')
  await expect(say(two, 'config set logLevel warn')).rejects.toThrow('only full nodes')
  expect(await say(one, 'config history')).toBe('the network has no settings\n')
})

it('a value that fails on one machine reaches no other, even with a later change', async () => {
  const opened = await openSettings(['full', 'full', 'light'])
  const { one, three, say, valuesOf, machineOf, restarts } = opened
  machineOf(three).failure = 'it ran out of memory'
  const failed = `failed on ${three.id}: it ran out of memory`
  await expect(say(one, 'config set cacheSize 9 --accept majority')).rejects.toThrow(failed)
  expect(problemsOf(one)).toMatch(new RegExp(`${failed}.*config rollback 0`))
  expect(await say(one, 'config rollout')).toContain(`${three.id} failed its try`)
  expect(await say(one, 'config set logLevel warn')).toContain('without the stopped revision 1')
  expect(valuesOf('cacheSize')).toEqual([undefined, undefined, undefined])
  expect(restarts).toEqual([three])
  expect(problemsOf(one)).toBe('')
})

it('stops when a machine does not come back from its try', async () => {
  const { one, three, say, doomed, restarts, untilRollout } = await openSettings([
    'full',
    'full',
    'light',
  ])
  doomed.add(three)
  await say(one, 'config set cacheSize 9 --try-seconds 5 --accept majority --no-wait')
  await untilRollout(one, 'stopped')
  expect(problemsOf(one)).toContain('it has not come back from its try')
  expect(restarts).toEqual([three])
})

it('risks the majority only with consent, and a machine that was off catches up', async () => {
  const { one, three, say, time, valuesOf, restarts, untilRollout } = await openSettings()
  await three.kill()
  await say(one, 'config set cacheSize 5 --no-wait')
  await untilRollout(one, 'blocked')
  expect(problemsOf(one)).toMatch(/there is no majority.*--accept majority/)
  expect(restarts).toEqual([])
  expect(await say(one, 'config set cacheSize 5 --accept majority')).toContain('on 2 of 3 nodes')
  await time.during(three.start())
  await time.until(() => expect(valuesOf('cacheSize')).toEqual(['5', '5', '5']))
})

it('restarts nothing while a drain has the turn', async () => {
  const { one, two, say, time, restarts, untilRollout } = await openSettings()
  await say(one, `drain ${two.id}`)
  await say(one, 'config set cacheSize 5 --accept majority --no-wait')
  await time.pass(20_000)
  expect(await say(one, 'config rollout')).toContain(`waiting for the drain of ${two.id} to end`)
  expect(restarts).toEqual([])
  await one.call('machines.resume', { node: two.id })
  await untilRollout(one, 'done')
  expect(restarts).toHaveLength(3)
})

it('a revoked node refuses a change, as a light one does', async () => {
  const { network, two, say } = await openSettings()
  await network.revoke(two)
  await expect(say(two, 'config set logLevel warn')).rejects.toThrow('only full nodes')
})
