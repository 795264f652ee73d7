/** The component on a test network, with a stand-in for projects and their proxies. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { accessComponent } from '@mycelium/access/component'
import { type Component, defineComponent } from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import type { ProxyCertificates } from '@mycelium/compose'
import {
  type CertificatesOfProjects,
  PROJECTS_SERVICE,
  SiteStore,
} from '@mycelium/compose/component'
import { localNamesOf } from '@mycelium/lan/core'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { onTestFinished } from 'vitest'
import * as z from 'zod'
import type { HttpsDeps } from '../../src/component/context.ts'
import { httpsComponent } from '../../src/component/index.ts'

export const SHARED_ADDRESS = '192.0.2.10'
export const LOCAL_NAMES = localNamesOf('shop', 'test')
const REQUEST = 'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout /dev/null'

/** The proxy of the project `shop`. */
class Proxy implements ProxyCertificates {
  /** The chains that it was given. It serves the last one. */
  readonly installed: string[] = []
  /** The nodes that have begun to work with it, in order. */
  readonly visitors: string[] = []
  /** The names that it adds to each request. */
  extraNames: readonly string[] = []
  failure: Error | undefined
  /** The work that begins while this is set waits until it is aborted. */
  isHanging = false

  get certificate(): X509Certificate {
    return new X509Certificate(this.installed.at(-1) ?? '')
  }

  async served(): Promise<string | undefined> {
    if (this.failure) throw this.failure
    return this.installed.at(-1)
  }

  async request(_: unknown, names: readonly string[]): Promise<string> {
    const all = [...names, ...this.extraNames].map((name) => `DNS:${name}`)
    const words = ['-subj', `/CN=${names[0]}`, '-addext', `subjectAltName=${all.join()}`]
    return String(execFileSync('openssl', [...REQUEST.split(' '), ...words], { stdio: 'pipe' }))
  }

  async install(_: unknown, chain: string): Promise<void> {
    this.installed.push(chain)
  }
}

function createProjects(proxy: Proxy, lan: { isReserved: boolean }): Component {
  const command = { summary: 'Stand in for the LAN', authority: 'read', where: 'daemon' } as const
  const output = z.looseObject({})
  return defineComponent({
    name: PROJECTS_SERVICE.name,
    commands: {
      'house.list': { ...command, input: z.object({}), output },
      'house.reserve-shared': { ...command, input: z.object({ isReserved: z.boolean() }), output },
    },
    load: async () => (context) => ({
      handlers: {
        'house.list': () => (lan.isReserved ? { shared: { address: SHARED_ADDRESS } } : {}),
        'house.reserve-shared': (input) => Object.assign(lan, input),
      },
      provides: {
        withCertificates: async (project, signal, work) => {
          if (project !== 'shop') return undefined
          proxy.visitors.push(context.membership.node)
          if (proxy.isHanging) await once(signal, 'abort')
          signal.throwIfAborted()
          return await work(proxy)
        },
      } satisfies CertificatesOfProjects,
    }),
  })
}

export const contextOf = (node: TestNode) => node.contextWith<HttpsDeps>(['state', 'access'])

export async function openHttps(nodes: readonly TestNodeType[] = ['full', 'full']) {
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const [proxy, lan] = [new Proxy(), { isReserved: false }]
  const components = [accessComponent, createProjects(proxy, lan), httpsComponent]
  const settings = { accessPort: 0 }
  const network = await createTestNetwork({ clock }, { components, nodes, settings })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two] = network.nodes as [TestNode, TestNode]
  const sites = new SiteStore(await contextOf(one))
  return {
    ...{ clock, time, network, one, two, proxy, lan },
    run: (line: string, node = one) => time.during(node.run(...line.split(' '))),
    /** Asks for certificates, as the deploy of `shop` does. */
    deploy: (names = LOCAL_NAMES) =>
      sites.replace('shop', () => ({ version: 1, project: 'shop', names, revision: 1 }), {}),
  }
}
