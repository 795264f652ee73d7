import { expect, it } from 'vitest'
import type { DrillNode } from '../../src/drill/drill-node.ts'
import type { Death } from '../../src/drill/failover-options.ts'
import { injectFailure, type Target } from '../../src/drill/inject-failure.ts'

/** Returns a node that only notes what is done to it. */
function noting(name: string, calls: string[]): DrillNode {
  const get = (_: unknown, method: string) => (first?: unknown) =>
    void calls.push(`${name}.${method}(${String(first ?? '')})`)
  return new Proxy({}, { get }) as DrillNode
}

it.for<[Death, string, string]>([
  ['host', '', ''],
  ['node', 'a.killDaemon()', 'a.up()'],
  ['daemon', 'a.killDaemon()', 'a.up()'],
  ['plug', 'a.pullPlug()', 'a.restorePower()'],
  ['machine', 'a.failMachine()', 'a.up()'],
  ['freeze', 'a.freezeMachine(true)', 'a.freezeMachine(false)'],
  ['move', 'c.command(vm.migrate)', ''],
  ['failover', 'c.command(vm.failover)', ''],
  ['cut', 'a.setConnected(false)', 'a.setConnected(true)'],
  ['mute', 'a.setHeard(false)', 'a.setHeard(true)'],
  [
    'switch',
    'c.setConnected(false) a.setConnected(false) b.setConnected(false)',
    'c.setConnected(true) a.setConnected(true) b.setConnected(true)',
  ],
  ['voters', 'a.killDaemon() b.killDaemon()', 'a.up() b.up()'],
])('%s hits the right machines, and is undone on them', async ([how, done, undone]) => {
  const calls: string[] = []
  const [victim, other, asker] = [noting('a', calls), noting('b', calls), noting('c', calls)]
  const shown = { vm: { name: 'cache' } } as Target['shown']
  const undo = await injectFailure(how, { victim, shown, asker, hosts: [victim, other] })
  expect(calls.splice(0).join(' ')).toBe(done)
  await undo()
  expect(calls.join(' ')).toBe(undone)
})
