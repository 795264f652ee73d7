import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { beforeEach, expect, it } from 'vitest'
import type { Component } from '../../src/contract/component.ts'
import type { NodeContext, Offer } from '../../src/contract/node-context.ts'
import { implement } from '../../src/contract/service-key.ts'
import { LINGER_MS, RETRY_MS } from '../../src/host/reconciler.ts'
import { type Management, MANAGEMENT_HOOK } from '../../src/keys/hooks.ts'
import { systemPaths } from '../../src/machine/paths.ts'
import type { RunningComponent } from '../../src/contract/running-component.ts'
import { ComponentHost } from '../../src/host/component-host.ts'

const LONG_MS = 5 * LINGER_MS

let clock: VirtualClock
let events: string[]
let offered: readonly Offer[]
let setRecords: (areThere: boolean) => void

beforeEach(() => {
  clock = createVirtualClock()
  events = []
})

function part(
  name: string,
  declared: Partial<Component> = {},
  running: Partial<RunningComponent> = {},
): Component {
  const load: Component['load'] = async () => {
    events.push(`load ${name}`)
    return async (context) => ({
      handlers: { ask: () => context },
      ...running,
      start: async (run) => {
        await running.start?.(run)
        events.push(`+${name}`)
      },
      [Symbol.asyncDispose]: async () => {
        await running[Symbol.asyncDispose]?.()
        events.push(`-${name}`)
      },
    })
  }
  return { name, load, ...declared }
}

async function hostOf(...components: Component[]): Promise<ComponentHost> {
  const management = {
    offer: (offers) => void (offered = offers),
    watch: (_, changed) => void (setRecords = changed),
  } as Management
  const manager: Component = {
    name: 'manager',
    starts: 'always',
    load: async () => () => ({ handlers: {}, hooks: [implement(MANAGEMENT_HOOK, management)] }),
  }
  const deps = {
    clock,
    logger: { log: () => {} },
    contextOf: () => ({}) as NodeContext,
    config: {},
  }
  const host = new ComponentHost(deps, [manager, ...components])
  await host.prepare(systemPaths())
  await host.start()
  return host
}

const call = (host: ComponentHost, owner: Component) =>
  host.call(owner, { name: 'ask', input: {} }, {})
const taken = (): string => events.splice(0).join()
const fail = (): never => {
  throw new Error('broken')
}

it('loads only the components that start with the node', async () => {
  const host = await hostOf(
    part('a'),
    part('b', { starts: 'always', needs: ['a'] }),
    part('c'),
    part('d', { isWantedAtStart: () => true }),
  )
  expect(taken()).toBe('load a,load b,load d,+a,+b,+d')
  await clock.advance(LONG_MS)
  expect(taken()).toBe('-d')
  await host[Symbol.asyncDispose]()
  expect(taken()).toBe('-b,-a')
})

it('starts a component once for concurrent commands, with its dependencies', async () => {
  const b = part('b', { needs: ['a'] })
  const host = await hostOf(part('a', {}, { provides: { gift: 1 } }), b)
  expect(await Promise.all([call(host, b), call(host, b)])).toEqual([{ gift: 1 }, { gift: 1 }])
  await clock.advance(LINGER_MS - 1)
  expect(taken()).toBe('load a,+a,load b,+b')
  await clock.advance(LONG_MS)
  await call(host, b)
  expect(taken()).toBe('-b,-a,+a,+b')
})

it('does not stop a component that is in use or busy; withdraws its offers on stop', async () => {
  const answer = Promise.withResolvers<object>()
  let isBusy = false
  const a = part(
    'a',
    {},
    {
      handlers: { ask: () => answer.promise },
      isBusy: () => isBusy,
      offers: () => [{ service: 'a' }],
    },
  )
  const asked = call(await hostOf(a), a)
  await clock.advance(LONG_MS)
  isBusy = true
  answer.resolve({})
  await asked
  await clock.advance(LONG_MS)
  expect([taken(), offered]).toEqual(['load a,+a', [{ service: 'a' }]])
  isBusy = false
  await clock.advance(LONG_MS)
  expect([taken(), offered]).toEqual(['-a', []])
})

it('restarts a component only after its previous run has ended', async () => {
  const end = Promise.withResolvers<void>()
  const a = part('a', {}, { [Symbol.asyncDispose]: () => end.promise })
  const host = await hostOf(a)
  await call(host, a)
  await clock.advance(LONG_MS)
  const asked = call(host, a)
  await clock.advance(1_000)
  end.resolve()
  await asked
  expect(taken()).toBe('load a,+a,-a,+a')
})

it('retries a component that records require, and is not ready meanwhile', async () => {
  let isBroken = true
  const host = await hostOf(
    part('a', { records: 'a/' }, { start: () => (isBroken ? fail() : undefined) }),
  )
  setRecords(true)
  await clock.advance(RETRY_MS - 1)
  expect([taken(), host.checks()]).toEqual([
    'load a,-a',
    [{ name: 'a', ok: false, message: 'broken' }],
  ])
  isBroken = false
  await clock.advance(LONG_MS)
  expect([taken(), host.checks()]).toEqual(['+a', []])
  setRecords(false)
  await clock.advance(LONG_MS)
  expect(taken()).toBe('-a')
})

it('on shutdown, stops components that are starting and starts no new ones', async () => {
  const start = Promise.withResolvers<void>()
  const a = part('a', { records: 'a/' }, { start: () => start.promise })
  const host = await hostOf(a)
  setRecords(true)
  const stopped = host[Symbol.asyncDispose]()
  start.resolve()
  await stopped
  setRecords(true)
  await expect(call(host, a)).rejects.toThrow('the node is stopping')
  await clock.advance(LONG_MS)
  expect(taken()).toBe('load a,+a,-a')
})

it('reports a component that throws, and keeps the others running', async () => {
  const always = { starts: 'always' } as const
  const host = await hostOf(
    part('a', always, { offers: () => [{ service: 'a' }] }),
    part('b', always, {
      offers: fail,
      metrics: () => [{ name: 'a-b', type: 'gauge', help: '', values: [] }],
      [Symbol.asyncDispose]: fail,
    }),
  )
  await clock.advance(1_000)
  expect(offered).toEqual([{ service: 'a' }])
  expect(host.metrics()).toHaveLength(1)
  expect(host.checks().map(({ message }) => message)).toEqual([
    'offers: broken',
    'metrics: name must be that of a metric, got a-b',
  ])
  await host[Symbol.asyncDispose]()
  expect(events.at(-1)).toBe('-a')
})

it('reacts to records while a later component is slow to start', async () => {
  const start = Promise.withResolvers<void>()
  const host = hostOf(
    part('a', { records: 'a/' }),
    part('slow', { starts: 'always' }, { start: () => start.promise }),
  )
  await clock.advance(1_000)
  setRecords(true)
  await clock.advance(1_000)
  expect(taken()).toBe('load slow,load a,+a')
  start.resolve()
  await host
})

it('shuts down even if a component never finishes starting', async () => {
  const start: RunningComponent['start'] = ({ signal }) =>
    new Promise(() => signal.addEventListener('abort', () => events.push('told')))
  const host = await hostOf(part('a', { records: 'a/' }, { start }))
  setRecords(true)
  await clock.advance(1_000)
  await Promise.all([host[Symbol.asyncDispose](), clock.advance(LONG_MS)])
  expect(taken()).toBe('load a,told,-a')
})
