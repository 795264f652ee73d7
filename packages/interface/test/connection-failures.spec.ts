import { expect, it } from 'vitest'
import {
  ConnectionFailures,
  FAILING_AFTER_MS,
  FORGET_AFTER_MS,
} from '../src/connection-failures.ts'
import type { NodeId } from '../src/index.ts'
import { ManualClock } from './manual-clock.ts'

const failure = { node: 'a' as NodeId, port: 7_755, addresses: ['192.0.2.1:7755'] }

function failFor(ms: number) {
  const clock = new ManualClock()
  const told: number[] = []
  const failures: ConnectionFailures = new ConnectionFailures({
    clock,
    changed: () => void told.push(failures.lasting.length),
  })
  failures.failed(failure)
  clock.elapse(ms)
  failures.failed(failure)
  return { clock, failures, told }
}

it('reports only failures that go on', () => {
  expect(failFor(FAILING_AFTER_MS - 1).failures.lasting).toEqual([])
  expect(failFor(FAILING_AFTER_MS).failures.lasting).toEqual([failure])
  expect(failFor(FORGET_AFTER_MS).failures.lasting).toEqual([])
})

it('begins anew after a success', () => {
  const { failures, told } = failFor(FAILING_AFTER_MS)
  failures.clear(failure.node)
  failures.failed(failure)
  expect(told).toEqual([1, 0])
})

it('forgets a node that is no longer tried, and leaves no timer', () => {
  const { clock, failures, told } = failFor(FAILING_AFTER_MS)
  clock.elapse(FORGET_AFTER_MS)
  expect(told).toEqual([1, 0])
  failures.failed(failure)
  failures[Symbol.dispose]()
  failures.failed(failure)
  expect(clock.pending).toBe(0)
})
