import { prepareComposeGuest } from '@mycelium/images'
import { prepareImage } from '@mycelium/test-support/app-images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { compareProbes, parseProbe } from './probe/differences.ts'
import { probeStockHost } from './probe/stock-host.ts'

const why = NOT_CONTAINED || (process.arch === 'x64' ? '' : ' (not tried: it needs x86-64)')

describe.skipIf(why)(`a project's guest${why}`, { timeout: 3_600_000 }, () => {
  let guest: ReadonlyMap<string, string> = new Map()

  it('has what applications need, and takes their sysctls', async ({ expect, signal }) => {
    // The machines cannot download anything.
    await prepareComposeGuest({ signal })
    await prepareImage('probe')
    const said = await runContained('probe', signal)
    guest = parseProbe(JSON.parse(said.trimEnd().split('\n').at(-1)!) as string)
    expect(Object.fromEntries(guest)).toMatchObject({
      'cpu avx2': 'present',
      'link wireguard': 'works',
      'NET_ADMIN iptables-legacy nat': 'works',
      'NET_ADMIN ip6tables-legacy nat': 'works',
      'process oom_score_adj': '0',
      'setting kernel.modprobe': '/sbin/modprobe',
      'setting fs.inotify.max_user_watches': '1048576',
      'setting net.netfilter.nf_conntrack_max': '262144',
    })
  })

  it.skipIf(ONLY_LONG)(`is like a stock Docker host${ONLY_LONG}`, async ({ expect }) => {
    const stock = parseProbe(probeStockHost(await prepareImage('probe')))
    expect(stock.size).toBeGreaterThan(2_000)
    expect(compareProbes(stock, guest)).toEqual({ unexplained: [], unused: [] })
  })
})
