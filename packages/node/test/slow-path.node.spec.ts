import { packagePath } from '@mycelium/test-support/package-paths'
import { NO_SLOW_PATH, runOnSlowPath } from '@mycelium/test-support/slow-path'
import { expect, it } from 'vitest'

it.skipIf(NO_SLOW_PATH)(
  `any connection of the program outlasts a lost SYN${NO_SLOW_PATH}`,
  () => {
    const output = runOnSlowPath(`
    process.argv = [process.execPath, 'mycelium', '--version']
    await import('${new URL('../src/bin.ts', import.meta.url).href}')
    console.log((await fetch('http://' + host)).status)`)
    expect(output).toMatch(/\n404$/)
  },
  300_000,
)

it.skipIf(NO_SLOW_PATH)(
  `a pull outlasts four lost SYNs without the program's default${NO_SLOW_PATH}`,
  () => {
    const output = runOnSlowPath(
      `
    const images = await import('${new URL('../../images/src/index.ts', import.meta.url).href}')
    await images
      .downloadFile(new URL('http://' + host + '/disk'), { path: '/run/disk' })
      .catch(({ message }) => console.log(message))`,
      4,
    )
    expect(output).toContain('status 404')
  },
  300_000,
)

it.skipIf(NO_SLOW_PATH)(
  `an alert outlasts four lost SYNs${NO_SLOW_PATH}`,
  () => {
    const path = '../../../components/events/src/component/alerts/deliver.ts'
    const output = runOnSlowPath(
      `
    const { sendHeartbeat } = await import('${new URL(path, import.meta.url).href}')
    await sendHeartbeat({ kind: 'heartbeat', url: 'http://' + host }, new AbortController().signal)
      .catch(({ message }) => console.log(message))`,
      4,
    )
    expect(output).toContain('it responded with 404')
  },
  300_000,
)

/** For each module, code that connects to `name` and `port`. `it` has the module's exports. */
const CALLS: Record<string, string> = {
  'rhizomorph/src/tls-sockets': 'it.dialTls({ host: name, port }, {}, () => {}, signal)',
  'rhizomorph/src/web-sockets': `it.dialWebSocket('ws://' + host, signal)`,
  'fabric/src/dial-protocol': `it.dialProtocol({ host: name, port, protocol: '/a', signal })`,
  'fabric/test/kit/hosts': `it.newFabric().then(async (fabric) => {
    await fabric.start()
    const Multiaddr = fabric.libp2p.getMultiaddrs()[0].constructor
    const address = new Multiaddr('/dns/' + name + '/tcp/' + port)
    return fabric.libp2p.dial(address).finally(() => fabric.stop())
  })`,
  'lan/src/component/edge/port-probe': 'it.isPortOpen({ host: name, port }, signal)',
  'spores/src/discovery/probe': `it.probe({ kind: 'http', url: 'http://' + host }, signal)`,
}

it.skipIf(NO_SLOW_PATH).each(Object.entries(CALLS))(
  `%s outlasts two lost SYNs${NO_SLOW_PATH}`,
  (path, call) => {
    const output = runOnSlowPath(
      `
    const it = await import('${new URL(`../../../${packagePath(path)}.ts`, import.meta.url).href}')
    const [name, { port }, { signal }] = ['far.test', server.address(), new AbortController()]
    server.on('connection', () => (console.log('accepted'), process.exit()))
    await ${call}.catch(({ message }) => console.log(message))
    await (await import('node:events')).once(server.unref(), 'connection')`,
      2,
    )
    expect(output).toMatch(/^accepted$/m)
  },
  300_000,
)
