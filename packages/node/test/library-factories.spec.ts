/** Calls the factories of the libraries as a newcomer might, and expects to be told the mistake. */
import { namesCause, Observer } from '@mycelium/test-support/misuse/attempt'
import { expect, it } from 'vitest'

/** The libraries without a misuse property that covers all their exports. */
const LIBRARIES = [
  ...['backup', 'bridge', 'ceph', 'cni', 'csi', 'endpoints', 'etcd', 'fabric', 'gateway', 'grpc'],
  ...['identity', 'kubernetes', 'nbd', 'places', 'processes', 'simulator', 'tasks', 'volume'],
]
const FACTORY = /^(?:create|open|serve|start)[A-Z]/

type Factory = (...args: unknown[]) => unknown

it.each(LIBRARIES)('each factory of %s names a missing or wrong argument', async (library) => {
  const entry = new URL(`../../${library}/src/index.ts`, import.meta.url)
  const exported = Object.entries((await import(entry.href)) as Record<string, Factory>)
  const factories = exported.filter(([name]) => FACTORY.test(name))
  expect(factories).not.toEqual([])
  const faults: string[] = []
  using observer = new Observer()
  for (const [name, factory] of factories) {
    // Without a required parameter, such a call would be valid and start something.
    const mistakes = [[], [true, true], [{}]].slice(0, [0, 2][factory.length] ?? 3)
    for (const args of mistakes) {
      const error = await (async () => void (await factory(...args)))().catch((one: unknown) => one)
      const isClear = error instanceof TypeError && namesCause(error)
      if (!isClear) faults.push(`${name}(${JSON.stringify(args).slice(1, -1)}): ${String(error)}`)
    }
  }
  expect([...faults, ...observer.crashes.map(String)].join('\n')).toBe('')
})
