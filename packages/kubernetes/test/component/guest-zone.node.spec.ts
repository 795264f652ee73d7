/** Follows VM records into a real CoreDNS, with our own Corefile lines and with those for K3s. */
import { randomBytes } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createMembership, createSigner } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { GuestStore } from '@mycelium/names'
import { freePorts } from '@mycelium/test-support/member-process'
import { scratch, startServer } from '@mycelium/test-support/server-process'
import { NO_STOCK_PROGRAMS, STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { it } from 'vitest'
import { publishGuestZone } from '../../src/component/reconciler/guest-zone.ts'
import { zoneDirectivesOf } from '../../src/core/guest-zone.ts'
import { eventually } from '../api-server.ts'

it.skipIf(NO_STOCK_PROGRAMS).concurrent.for(['upstream', 'K3s'])(
  `CoreDNS answers the names of guests as they come and go: %s${NO_STOCK_PROGRAMS}`,
  async (kind, { expect }) => {
    await using ends = new AsyncDisposableStack()
    const folder = scratch(ends)
    const membership = ends.use(await createMembership({ store: createMemoryStore() }))
    await membership.createNetwork({ name: 'My Garden' })
    const context = {
      clock: createSystemClock(),
      ...{ folder, membership, logger: { log: () => {} }, signer: createSigner(randomBytes(32)) },
      state: ends.use(createMemoryKeyValueStates({})).states[0]!,
      network: membership.status().network!.id,
    }
    const put = (name: string, isIsolated: boolean) => {
      const vm = { name, isIsolated, network: { mac: '', address: '10.77.0.2/24' } }
      return new GuestStore(context).replace(name, () => vm, {})
    }
    // This stands for the kubelet, which mounts the ConfigMap.
    const apply = async ({ data }: { readonly data: Record<string, string> }): Promise<void> => {
      for (const [name, text] of Object.entries(data))
        writeFileSync(join(folder, name), text.replaceAll('/etc/coredns/custom', folder))
    }
    const stopped = new AbortController()
    const deps = { context, machine: { binaries: kind === 'K3s' ? undefined : STOCK_PROGRAMS } }
    const publishing = publishGuestZone(deps as never, { apply } as never, stopped.signal)
    ends.defer(() => publishing)
    ends.defer(() => stopped.abort())

    const [port] = await freePorts(1)
    const own = kind === 'K3s' ? ['reload 2s', 'import *.override'] : zoneDirectivesOf(folder)
    // `erratic` answers all other names, in the place of `forward`.
    const lines = [`.:${port} {`, 'bind 127.0.0.1', ...own, 'erratic {', 'drop 0', '}', '}']
    writeFileSync(join(folder, 'Corefile'), lines.join('\n'))
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${port}`])
    const probe = () => resolver.resolve4('other.test')
    await startServer(ends, { command: [join(STOCK_PROGRAMS, 'coredns')], folder, probe })

    await eventually(async () =>
      expect(await resolver.resolve4('mycelium-tasks.internal')).toEqual(['198.19.0.255']),
    )
    const ask = () => resolver.resolve4('shop.my-garden.internal')
    await put('shop', false)
    await eventually(async () => expect(await ask()).toEqual(['10.77.0.2']))
    await put('shop', true)
    await eventually(() => expect(ask()).rejects.toMatchObject({ code: 'ENOTFOUND' }))
    expect(await probe()).toHaveLength(1)
  },
)
