/** Tests that pod traffic is relayed by hubs between machines that cannot reach each other. */
import { afterAll, describe, expect, it, vi } from 'vitest'
import { Machine, NOT_TRIED, Site } from './site-kit.ts'

describe.skipIf(NOT_TRIED !== '')(`machines without a direct connection${NOT_TRIED}`, () => {
  const site = new Site()
  afterAll(() => site[Symbol.asyncDispose]())

  it('communicate through one hub, through two, and through the remaining one', async () => {
    const all = ['ann', 'bob', 'hub', 'top'].map(
      (name, index) => new Machine(site, name, `10.42.${index}.0/24`),
    )
    const [ann, bob, hub] = all as [Machine, Machine, Machine]
    await Promise.all(all.map((machine) => machine.start()))
    await Promise.all([ann, bob].map(({ host }) => host.ask('listen', 80)))
    const machines = all.map(({ facts }, index) => ({ ...facts, isHub: index > 1 }))
    /** Tells each machine of the others, but blocks the channels between the pairs in `cuts`. */
    const connect = async (...cuts: string[]): Promise<void> => {
      for (const { daemon, facts } of all) {
        const isCut = (node: string): boolean =>
          cuts.some((cut) => node !== facts.node && cut.includes(node) && cut.includes(facts.node))
        await daemon.ask('cut', machines.map(({ node }) => node).filter(isCut))
        await daemon.ask('update', { machines, policies: [], pods: [], namespaces: [] })
      }
      await vi.waitFor(
        async () => {
          const statuses = await Promise.all(all.map(({ daemon }) => daemon.ask('status')))
          const away = statuses.flatMap((one) => one.machines).filter(({ isReached }) => !isReached)
          expect(away).toHaveLength(2 * cuts.length)
        },
        { timeout: 60_000, interval: 50 },
      )
    }
    const talk = async (): Promise<void> => {
      expect(await ann.host.ask('call', '10.42.1.1', 80, { bytes: 1e6 })).toBe('10.42.0.1')
      expect(await bob.host.ask('call', '10.42.0.1', 80)).toBe('10.42.1.1')
    }
    await connect('ann bob')
    await talk()
    await connect('ann bob', 'bob hub')
    await talk()
    await hub.daemon.end('kill')
    await talk()
  })
})
