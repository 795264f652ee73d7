import * as fc from 'fast-check'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  FAILURES_MAX,
  InstanceTable,
  EJECTION_MS_FIRST,
  EJECTION_MS_MAX,
  STRATEGIES,
  type Instance,
  type Strategy,
} from '../../src/core/instance-table.ts'

const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
const SILENT = { why: 'silent', isRefusal: false }
const REFUSED = { why: 'refused', isRefusal: true }
const NONE: ReadonlySet<NodeId> = new Set()

function tableOf(strategy: Strategy, ...instances: Instance[]): InstanceTable {
  const table = new InstanceTable(strategy)
  table.set(instances)
  return table
}
const nodes = (...names: NodeId[]): Instance[] => names.map((node) => ({ node }))
const choices = (table: InstanceTable, count: number): (NodeId | undefined)[] =>
  Array.from({ length: count }, () => table.choose(0, NONE))
const fail = (table: InstanceTable, node: NodeId, times: number, now = 0): void => {
  for (let count = 0; count < times; count++) table.failed(node, now, SILENT)
}

describe('strategies', () => {
  it('round-robin rotates, even when instances are added and removed', () => {
    const table = tableOf('round-robin', ...nodes(A, B))
    expect(choices(table, 4)).toEqual([A, B, A, B])
    expect(table.set(nodes(B, C))).toEqual([A])
    expect(choices(table, 4)).toEqual([C, B, C, B])
  })

  it('weighted is exact over each cycle', () => {
    const table = tableOf('weighted', { node: A, weight: 3 }, { node: B, weight: 1 })
    for (let cycle = 0; cycle < 3; cycle++) {
      expect(choices(table, 4).toSorted()).toEqual([A, A, A, B])
    }
  })

  it('least-connections counts open streams', () => {
    const table = tableOf('least-connections', ...nodes(A, B))
    expect(choices(table, 3)).toEqual([A, B, A])
    table.finished(A)
    table.finished(A)
    expect(choices(table, 3)).toEqual([A, B, A])
  })

  it('latency probes unmeasured instances, then picks the fastest', () => {
    const table = tableOf('latency', ...nodes(A, B))
    expect(choices(table, 2)).toEqual([A, B])
    table.opened(A, 9)
    table.opened(B, 4)
    expect(choices(table, 2)).toEqual([B, B])
    table.set([{ node: A, rttMs: 1 }, { node: B }])
    expect(choices(table, 1)).toEqual([A])
  })

  it('least-load ranks by reported load, then by open streams', () => {
    const table = tableOf('least-load', { node: A, load: 0.9 }, { node: B, load: 0.1 })
    expect(choices(table, 2)).toEqual([B, B])
    table.set([
      { node: A, load: 0.1 },
      { node: B, load: 0.1 },
    ])
    expect(choices(table, 2)).toEqual([A, A])
  })

  it('every strategy picks a usable instance if there is one, and never another', async () => {
    const instance = fc.record({
      isHealthy: fc.boolean(),
      isOut: fc.boolean(),
      isExcluded: fc.boolean(),
      weight: fc.double({ min: 0.1, max: 10, noNaN: true }),
    })
    const strategy = fc.constantFrom(...STRATEGIES)
    await fc.assert(
      fc.property(strategy, fc.array(instance, { maxLength: 6 }), (name, made) => {
        const named = made.map((rest, index) => ({ node: `n${index}` as NodeId, ...rest }))
        const table = tableOf(name, ...named)
        for (const { node, isOut } of named) if (isOut) fail(table, node, FAILURES_MAX)
        const excluded = new Set(
          named.filter(({ isExcluded }) => isExcluded).map(({ node }) => node),
        )
        const usable = named.filter(
          ({ isHealthy, isOut, isExcluded }) => isHealthy && !isOut && !isExcluded,
        )
        const chosen = table.choose(0, excluded)
        if (usable.length === 0) expect(chosen).toBeUndefined()
        else expect(usable.map(({ node }) => node)).toContain(chosen)
        const withoutExclusion = named.some(({ isHealthy, isOut }) => isHealthy && !isOut)
        expect(table.hasUsable(0)).toBe(withoutExclusion)
      }),
    )
  })
})

describe('failing instances', () => {
  it('consecutive failures eject an instance, and one success resets the count', () => {
    const table = tableOf('round-robin', ...nodes(A))
    fail(table, A, FAILURES_MAX - 1)
    table.succeeded(A)
    fail(table, A, FAILURES_MAX - 1)
    expect(table.choose(0, NONE)).toBe(A)
    fail(table, A, 1)
    expect(table.choose(EJECTION_MS_FIRST - 1, NONE)).toBeUndefined()
    expect(table.nextProbeAt(0)).toBe(EJECTION_MS_FIRST)
  })

  it('after the ejection period, only one stream probes the instance', () => {
    const table = tableOf('round-robin', ...nodes(A))
    fail(table, A, FAILURES_MAX)
    expect(table.choose(EJECTION_MS_FIRST, NONE)).toBe(A)
    expect(table.choose(EJECTION_MS_FIRST, NONE)).toBeUndefined()
    table.succeeded(A)
    expect(table.choose(EJECTION_MS_FIRST, NONE)).toBe(A)
  })

  it('each failed probe lengthens the ejection, up to a limit', () => {
    const table = tableOf('round-robin', ...nodes(A))
    fail(table, A, FAILURES_MAX)
    let now = 0
    const waits: number[] = []
    for (let trial = 0; trial < 10; trial++) {
      const next = table.nextProbeAt(now) ?? NaN
      waits.push(next - now)
      now = next
      expect(table.choose(now, NONE)).toBe(A)
      fail(table, A, 1, now)
    }
    expect(waits.slice(0, 4)).toEqual([500, 1_000, 2_000, 4_000])
    expect(waits.at(-1)).toBe(EJECTION_MS_MAX)
  })

  it('one refusal ejects an instance, and simultaneous ones do not extend the ejection', () => {
    const table = tableOf('round-robin', ...nodes(A))
    for (let count = 0; count < 10; count++) table.failed(A, 0, REFUSED)
    expect(table.choose(0, NONE)).toBeUndefined()
    expect(table.nextProbeAt(0)).toBe(EJECTION_MS_FIRST)
    table.choose(EJECTION_MS_FIRST, NONE)
    table.failed(A, EJECTION_MS_FIRST, REFUSED)
    expect(table.nextProbeAt(EJECTION_MS_FIRST)).toBe(3 * EJECTION_MS_FIRST)
  })

  it('an ejected instance is unhealthy until it succeeds again', () => {
    const table = tableOf('round-robin', ...nodes(A))
    table.failed(A, 0, REFUSED)
    table.choose(EJECTION_MS_FIRST, NONE)
    expect(table.views()).toMatchObject([{ isHealthy: false, failure: 'refused' }])
    table.succeeded(A)
    expect(table.views()).toMatchObject([{ isHealthy: true, failure: undefined }])
  })

  it('an instance without a link is the last choice', () => {
    const table = tableOf('round-robin', ...nodes(A, B))
    table.setSuspended(A, true)
    expect(choices(table, 2)).toEqual([B, B])
    expect(table.choose(0, new Set([B]))).toBe(A)
    table.setSuspended(A, false)
    expect(choices(table, 2)).toEqual([B, A])
  })

  it('no state is kept for a removed instance', () => {
    const table = tableOf('round-robin', ...nodes(A))
    fail(table, A, FAILURES_MAX)
    table.set([])
    for (const late of [table.finished, table.succeeded]) late.call(table, A)
    table.set(nodes(A))
    expect(table.views()).toEqual([
      {
        node: A,
        isHealthy: true,
        failure: undefined,
        isSuspended: false,
        activeCount: 0,
        rttMs: undefined,
      },
    ])
  })
})
