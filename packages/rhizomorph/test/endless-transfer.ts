/** Sends to itself over two links forever, and reports its start. Tests terminate it. */
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createNodeCertificate, createTlsChannels } from '../src/index.ts'

const HOST = '127.0.0.1'
const MESSAGE_BYTES: number = 2 ** 20

export async function transferForEver(): Promise<void> {
  const [here, there] = ['here' as NodeId, 'there' as NodeId]
  const keys = { here: createNodeCertificate(here), there: createNodeCertificate(there) }
  const deps = { clock: createSystemClock(), random: createSystemRandom() }
  const acceptor = createTlsChannels(deps, {
    ...keys.there,
    local: there,
    peers: [{ node: here, fingerprint: keys.here.fingerprint }],
    listen: { host: HOST, port: 0 },
  })
  await acceptor.start()
  const { port = 0 } = acceptor.address ?? {}
  const paths = [HOST, '127.0.0.2'].map((localAddress) => ({ host: HOST, port, localAddress }))
  const opener = createTlsChannels(deps, {
    ...keys.here,
    local: here,
    peers: [{ node: there, fingerprint: keys.there.fingerprint, paths }],
  })
  const accepted = acceptor.accept('test/')[Symbol.asyncIterator]()
  const channel = await opener.open(there, 'test/x')
  const { value: incoming } = await accepted.next()
  const begun = Promise.withResolvers<void>()
  void (async () => {
    for await (const _ of incoming?.receive() ?? []) begun.resolve()
  })()
  void (async () => {
    for (;;) await channel.send(new Uint8Array(MESSAGE_BYTES))
  })()
  await begun.promise
}
