/** A real guest's memory stays intact across migrations. */
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import type { EpochReport, VmConfig } from '../src/index.ts'
import { makeGuestHosts, tickOf } from './guest-hosts.ts'
import { until } from './process-kit.ts'

/** This allows for emulation on a busy machine. */
const BOOT_MS_MAX = 60_000
/** The guest writes all the time, so the rounds of two first copies send about 1 GB. */
const COPY_MS_MAX = 60_000

const CONFIGS = shortOrLong<readonly Partial<VmConfig>[]>(
  [{}],
  [{}, { tier: 'sync' }, { tier: 'log' }, { tier: 'hash' }],
)

it.for(CONFIGS)(
  'a guest survives a failed migration, and keeps a standby: %o',
  async (config, { skip }) => {
    skip(config.tier === 'sync' && process.getuid?.() !== 0, 'the tier sync needs root')
    const ids = ['first', 'second', 'third', 'fourth']
    const [first, second, third, fourth] = await makeGuestHosts({ ids, config })
    if (!first || !second || !third || !fourth) throw new Error('there are four hosts')
    await Promise.all([second, third, fourth].map(({ host }) => host.startStandby()))
    await first.host.startActive()
    await until(() => tickOf(first) !== undefined, 'it has booted', BOOT_MS_MAX)
    const protect = async (...standbys: (typeof first)[]): Promise<void> => {
      const peers = standbys.map(({ id }) => id)
      first.host.setPeers(peers)
      const isProtected = () => first.told['in-sync']?.members.join() === peers.join()
      await until(isProtected, 'it is protected', COPY_MS_MAX)
    }

    await protect(second)
    second.host.addEventListener('lease', () => {
      process.kill(second.told.machine?.pid ?? 0, 'SIGKILL')
    })
    const stoodAt = tickOf(first)?.tick ?? 0
    await expect(first.host.handOver(second.id)).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_MOVED',
    })
    await until(() => (tickOf(first)?.tick ?? 0) > stoodAt + 5, 'it goes on')
    expect(tickOf(first)?.errors).toBe(0)

    await protect(fourth, third)
    third.host.setPeers([fourth.id])
    third.host.setHashing(true)
    const members: string[] = []
    third.host.addEventListener('in-sync', ({ detail }) => members.push(detail.members.join()))
    const reports: EpochReport[] = []
    third.host.addEventListener('epoch', ({ detail }) => reports.push(detail))
    await first.host.handOver(third.id)
    const leftAt = tickOf(first)?.tick ?? 0
    await until(() => (tickOf(third)?.tick ?? 0) > leftAt, 'it runs elsewhere')
    expect(tickOf(third)?.errors).toBe(0)
    expect(third.told.takeover?.mismatchPages).toBe(0)
    const { blackoutMs } = third.told.moved ?? {}
    expect(blackoutMs).toBeGreaterThan(0)
    await until(() => reports.length > 2, 'the other standby has compared its memory')
    expect(reports.filter(({ mismatchPages }) => mismatchPages !== 0)).toEqual([])
    expect(members).toEqual(['fourth'])

    fourth.host.setPeers([third.id])
    fourth.host.setHashing(true)
    const later: EpochReport[] = []
    fourth.host.addEventListener('epoch', ({ detail }) => later.push(detail))
    await third.host.handOver(fourth.id, { isStaying: true })
    await until(() => later.length > 2, 'the former host has compared its memory')
    expect(later.filter(({ mismatchPages }) => mismatchPages !== 0)).toEqual([])
    expect(later[0]).toMatchObject({ name: expect.stringMatching(/\.1$/) as unknown })
  },
)
