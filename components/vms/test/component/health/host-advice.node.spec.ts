import type { KnownOffer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import { HostAdvice } from '../../../src/component/health/host-advice.ts'
import { startReplaceable } from '../../replaceable-process.ts'

type Hosts = Map<string, { pid: number | undefined; qemuPid: number | undefined }>

function adviceOn(self: string, hosts: Hosts, offers: () => readonly KnownOffer[] = () => []) {
  const advice = new HostAdvice({
    ...{ clock: createSystemClock(), self: self as NodeId, hosts: () => hosts },
    directory: { offersOf: (name) => offers().filter(({ service }) => service === name) },
  })
  const warning = () => advice.findings.find(({ name }) => name === 'replaced-files')
  return { advice, warning }
}

it.each(['pid', 'qemuPid'] as const)(
  'every member names a guest whose process %s runs a replaced file, until it has a new one',
  async (which) => {
    const [kept, updated] = [await startReplaceable(), await startReplaceable()]
    const current = { pid: kept.pid, qemuPid: undefined }
    const hosts: Hosts = new Map()
      .set('db', current)
      .set('web', { ...current, [which]: updated.pid })
    const here = adviceOn('a', hosts)
    const there = adviceOn('b', new Map(), () =>
      here.advice.offers.map((one) => ({
        ...one,
        node: 'a' as NodeId,
        endpoints: [],
        isReached: true,
      })),
    )
    await here.advice.check()
    expect([here.warning(), there.warning()]).toEqual([undefined, undefined])

    updated.replace()
    await here.advice.check()
    for (const { warning } of [here, there]) {
      expect(warning()).toMatchObject({
        message: expect.stringMatching(/replaced: web on a$/),
        fix: expect.stringContaining('mycelium upgrade renew'),
        kind: { severity: 'advice' },
      })
    }

    hosts.set('web', { ...current })
    expect([here.warning(), there.warning()]).toEqual([undefined, undefined])
  },
)
